# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: castellan
description: A Castellan cluster, compatible with Apache Kafka in KRaft mode
type: application
version: 2.0.0
appVersion: 2.0.0
keywords: [kafka, kraft, streaming]
