apiVersion: v2
name: like-vcluster
description: For tests; pods of the same shape as vCluster's, with a kube-apiserver in place of its program
version: 1.0.0
