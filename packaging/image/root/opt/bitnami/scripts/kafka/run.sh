#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The command of bitnami/kafka, which compose files call after steps of their own.
exec /etc/kafka/docker/run
