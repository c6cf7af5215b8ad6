# These values have the names that Bitnami's chart etcd gave them, so your file works unchanged.
# docs/reference/adoption.md lists those that are refused or have no effect.

# All values of Quorate's own chart below this key, such as image, backup and settings, and these:
quorate:
  adopt: ""  # the token of kubectl quorate adopt plan; keep it. If empty, the cluster is a new one
  selector: ""  # before-9.0 if Bitnami's chart of such a version has made the StatefulSet
  etcd: ""  # the minor release, such as "3.5"; by default that of image.tag, or else the image's
  # Without auth.peer.secureTransport, the peers use Quorate's CA. auto: in a new cluster; one that exists stays as it
  # is. helm template and Argo CD need true or false.
  peerTls: auto

nameOverride: ""
fullnameOverride: ""
clusterDomain: cluster.local
commonLabels: {}
commonAnnotations: {}
# replicaCount: 3  # if not set, a new cluster gets 1, and an upgrade of any other size is refused, as is helm template
podManagementPolicy: Parallel

autoCompactionMode: ""
autoCompactionRetention: ""
logLevel: info
extraEnvVars: []  # such as {name: ETCD_QUOTA_BACKEND_BYTES, value: "4294967296"}

auth:
  rbac:
    create: true  # authentication is on, and the agents log in as root
    rootPassword: ""
    existingSecret: ""
    existingSecretPasswordKey: ""
  token:
    enabled: true
    type: ""  # jwt or simple; by default jwt if there is a key
    privateKey:
      existingSecret: ""
      filename: jwt-token.pem
    signMethod: RS256
    ttl: 10m
  client:
    secureTransport: false
    enableAuthentication: false  # clients need a certificate
    existingSecret: ""  # for one of cert-manager, the names below are tls.crt, tls.key and ca.crt
    certFilename: cert.pem
    certKeyFilename: key.pem
    caFilename: ""
  peer:
    secureTransport: false
    enableAuthentication: false
    existingSecret: ""
    certFilename: cert.pem
    certKeyFilename: key.pem
    caFilename: ""

persistence:
  enabled: true
  size: 8Gi
  storageClass: ""
  accessModes: [ReadWriteOnce]

service:
  enabled: true
  type: ClusterIP
  ports: {}  # by default {client: 2379, peer: 2380}

podAntiAffinityPreset: soft
resources: {}

pdb:
  create: true

networkPolicy:
  enabled: true
  allowExternal: true  # false: clients need the label <name>-client: "true"
