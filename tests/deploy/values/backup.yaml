# Snapshots to S3 every six hours, with alerts and limits on outgoing traffic, and a cluster that begins with one.
controlPlane:
  backingStore: {etcd: {embedded: {enabled: true}}}
  advanced: {serviceAccount: {annotations: {eks.amazonaws.com/role-arn: "arn:aws:iam::1:role/backup"}}}
policies: {networkPolicy: {controlPlane: {egress: [{ports: [{port: 5432}]}]}}}
quorate:
  backup:
    schedule: "0 */6 * * *"
    timeZone: Europe/Berlin
    store: s3://backups/prod
    credentials: s3-key
    env: [{name: AWS_REGION, value: eu-central-1}, {name: AWS_ENDPOINT_URL, value: "https://minio:9000"}]
    keep: last=3,daily=7
    encryptTo: ["ssh-ed25519 AAAA backup@example"]
  beginFrom: {store: "s3://backups/old", revision: 3104648006, credentials: s3-key, identity: /keys/key.txt}
  monitoring: {rules: {enabled: true}}
