apiVersion: v2
name: quorate-vcluster
description: Installs nothing; `helm template` prints the values that put Quorate into vCluster's own pods
type: application
version: 0.2.0
appVersion: 0.2.0
