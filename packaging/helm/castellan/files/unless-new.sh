# SPDX-License-Identifier: Apache-2.0
# unless-new DOMAIN COMMAND...: runs a hook's command, unless no cluster has formed and no pod has an address.
# Argo CD runs the pre-upgrade hooks on the first sync too, before the Secrets of the application exist.
if [ ! -e /etc/castellan/record/cluster.id ] && ! getent hosts "$1" > /dev/null; then
  echo "No cluster exists yet, so there is nothing to check."
  exit 0
fi
shift
exec "$@"
