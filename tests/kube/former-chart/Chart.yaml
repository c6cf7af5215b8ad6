apiVersion: v2
name: etcd
description: etcd with the objects that Bitnami's chart has, for the tests of an adoption
version: 1.0.0
