#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The entry point of bitnami/kafka.
exec "$@"
