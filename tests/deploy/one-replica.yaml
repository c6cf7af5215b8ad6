# Where the chart is only rendered, it needs the replica count. Tests give this file first.
controlPlane: {statefulSet: {highAvailability: {replicas: 1}}}
