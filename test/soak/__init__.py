# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Real nodes and real clients under real failures. README.md describes a run."""
