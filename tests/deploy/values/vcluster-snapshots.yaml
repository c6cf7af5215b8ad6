# As vCluster's documentation has it, and a key for the backup.
controlPlane:
  backingStore: {etcd: {embedded: {enabled: true}}}
snapshots:
  auto:
    schedule: "0 */12 * * *"
    timezone: Europe/Berlin
    retention: {period: 30, maxSnapshots: 14}
    storage:
      type: s3
      s3: {url: "s3://backups/prod", credential: {secretName: s3-key}}
quorate:
  backup: {encryptTo: [age1example]}
