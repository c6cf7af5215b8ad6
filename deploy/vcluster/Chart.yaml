apiVersion: v2
name: quorate-vcluster
description: Installs nothing; `helm template` prints the values that put Quorate into vCluster's own pods
type: application
version: 0.1.0
appVersion: 0.1.0
