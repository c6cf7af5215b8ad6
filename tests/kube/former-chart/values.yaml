# "8.12" has no component in its selector, the password in a variable, and a hook that removes the
# member of a pod that ends. "12.0" has none of these. The other values are Bitnami's.
shape: "12.0"
image: {tag: "3.6"}
fullnameOverride: q
clusterDomain: cluster.local
replicaCount: 3
podManagementPolicy: Parallel
auth:
  rbac: {create: true, rootPassword: secret}
  token:
    enabled: true
    type: jwt
    privateKey: {filename: jwt-token.pem}
    signMethod: RS256
    ttl: 10m
  client: {secureTransport: false}
  peer: {secureTransport: false}
persistence: {enabled: true, size: 1Gi, accessModes: [ReadWriteOnce]}
service: {enabled: true, type: ClusterIP, ports: {client: 2379, peer: 2380}}
