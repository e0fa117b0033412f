# SPDX-License-Identifier: Apache-2.0
# Fails if a node would not start with one of the settings files. Each file names an empty scratch directory as its log
# directory. The doctor contacts no node.
castellan=/opt/kafka/bin/castellan
for file in /etc/castellan/config/*.properties; do
  voters=--no-initial-controllers
  grep -q '^process.roles=.*controller' "$file" || voters=
  # This stops at the first invalid setting. The doctor then lists all of them.
  $castellan storage format --config "$file" --cluster-id castellanCheckSettings $voters > /dev/null || true
  code=0
  $castellan doctor --offline "$file" || code=$?
  if [ $code != 0 ] && [ $code != 2 ]; then # 2 means only warnings
    echo "The settings are refused. Correct the errors above, and upgrade again."
    echo "If the settings need a file that only the nodes' pods have, set checkSettings=false."
    exit 1
  fi
done
