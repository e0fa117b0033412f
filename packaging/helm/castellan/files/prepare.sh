# SPDX-License-Identifier: Apache-2.0
# prepare ARGUMENT...: runs `castellan pod prepare`, but first waits while maintenance.pods lists this pod.
castellan=/opt/kafka/bin/castellan
is_listed() { grep -qxF "$POD_NAME" /etc/castellan/members/maintenance; }

if is_listed; then
  trap 'exit 1' TERM
  # The tools need server.properties. Without members, the command writes it and fails before it reads the volume.
  $castellan pod prepare "$@" --members=/dev/null 2>&1 | grep -v 'lists no member' &
  wait $! || true
  echo "Maintenance mode: the node does not start while maintenance.pods lists $POD_NAME."
  while is_listed; do sleep 1; done
fi
exec $castellan pod prepare "$@"
