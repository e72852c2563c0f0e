#!/bin/bash
# Stands in for systemctl in a chroot, where no systemd can run. It starts the command of a unit
# as the unit's user, and only the paths that the unit names are writable. strace counts its calls.
set -eu
verb='' name=''
for word; do
  [[ $word == -* ]] || if [ -z "$verb" ]; then verb=$word; else name=${word%.service}; fi
done
setting() { sed -n "s/^$1=//p" "/lib/systemd/system/$name.service"; }
MAINPID=$(cat "/run/$name.pid" 2> /dev/null || true)
runs() { [ -n "$MAINPID" ] && [ -e "/proc/$MAINPID" ]; }

case $verb in
  daemon-reload) ;;
  is-active) runs ;;
  reload) MAINPID=$MAINPID sh -c "$(setting ExecReload)" ;;
  start | restart)
    [ "$verb" = start ] || "$0" stop "$name"
    runs || setsid --fork unshare --mount "$0" confined "$name" &>> "/run/$name.log" < /dev/null
    ;;
  stop)
    ! runs || kill -TERM "$MAINPID"
    for _ in $(seq "$(($(setting TimeoutStopSec) * 10))"); do
      runs || exit 0
      sleep 0.1
    done
    exit 1
    ;;
  confined)
    echo $$ > "/run/$name.pid"
    for path in "/var/lib/$(setting StateDirectory)" "/var/log/$(setting LogsDirectory)" \
      $(setting ReadWritePaths) /tmp; do
      [ ! -e "${path#-}" ] || mount --bind "${path#-}" "${path#-}"
    done
    mount -o remount,bind,ro /
    cd "$(setting WorkingDirectory)"
    umask "$(setting UMask)"
    read -ra command <<< "$(setting ExecStart)"
    exec setpriv --reuid "$(setting User)" --regid "$(setting Group)" --clear-groups \
      --no-new-privs strace -D -f -qq -c -U name -o "/tmp/$name.calls" "${command[@]}"
    ;;
  enable)
    /bin/systemctl.real --root=/ enable "$name.service"
    [[ " $* " != *" --now "* ]] || "$0" start "$name"
    ;;
  *) exec /bin/systemctl.real --root=/ "$@" ;;
esac
