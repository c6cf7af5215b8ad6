# Everything else comes from the output of deploy/vcluster.
controlPlane:
  statefulSet:
    resources:
      limits: {memory: 4Gi}
      requests: {cpu: 10m, memory: 64Mi}
    persistence:
      addVolumeMounts: []
