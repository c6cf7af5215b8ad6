# Everything else comes from the output of deploy/vcluster.
controlPlane:
  statefulSet:
    persistence:
      addVolumeMounts: []
