apiVersion: v2
name: quorate
description: etcd that forms, scales and heals itself, configured like vCluster
type: application
version: 0.2.0
appVersion: 0.2.0
kubeVersion: ">=1.27.0-0"
