apiVersion: v2
name: etcd
description: etcd that heals itself, with the values and object names of Bitnami's chart
type: application
version: 0.2.0
appVersion: 0.2.0
kubeVersion: ">=1.27.0-0"
