# Volumes are directories of this machine, made by tools/kube/volumes.
#
# standard: like a disk of a cloud, the volume follows its pod to any node; but all nodes can reach it at the
# same time. Every user may write to its directory, as with k3s' local-path: a pod that does not run as root
# needs no init container that changes the owner.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: standard
  annotations: {storageclass.kubernetes.io/is-default-class: "true"}
provisioner: quorate.io/directories
reclaimPolicy: Delete
allowVolumeExpansion: true
parameters: {mode: "0777"}
---
# strict: the same, but only root may write to the directory, as on a new ext4. Other pods need an fsGroup.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: strict}
provisioner: quorate.io/directories
reclaimPolicy: Delete
parameters: {mode: "0755"}
---
# node-local: a disk of one node: its pod can run only on this node.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: node-local}
provisioner: quorate.io/directories
reclaimPolicy: Delete
volumeBindingMode: WaitForFirstConsumer
parameters: {mode: "0777"}
