# One set of alerts for the releases of all namespaces.
controlPlane:
  backingStore: {etcd: {embedded: {enabled: true}}}
quorate:
  monitoring:
    rules: {enabled: true, scope: all}
