# What the commands of the operators' pages find on a real machine, played by this one: the command,
# and a systemd that does with the unit what it says.
node() { "$NODE" --conditions=@holdfast/source "$COMMAND" "$@"; }
holdfast() { node "$@"; }

# Each node has its own address here, and all have the same port.
start() {
  local name=$1 line
  mkdir -p "$ROOT/lib/$name"
  (
    while IFS= read -r line; do
      case $line in
        Environment=*) export "${line#Environment=}" ;;
        EnvironmentFile=*) set -a; . "${line#EnvironmentFile=}"; set +a ;;
        User=*) user=${line#User=} ;;
        "ExecStart=/usr/bin/env holdfast node") is_known=yes ;;
      esac
    done <<< "${UNIT//%i/$name}"
    [ "$is_known" = yes ]
    # The user of the unit must be able to read the key, and no other user may read a secret.
    [ -z "$HOLDFAST_TLS_KEY" ] || [ "$(cat "$HOLDFAST_TLS_KEY.owner")" = "$user" ] || refuse "$user cannot read the key"
    [ -z "$(find "$ROOT/etc" -perm -o=r \( -name '*-token' -o -name "$name.env" \))" ] || refuse 'all users can read a token'
    export HOLDFAST_PORT=$PORT
    exec "$NODE" --conditions=@holdfast/source "$COMMAND" node > "$ROOT/$name.log" 2>&1
  ) &
  echo $! > "$ROOT/$name.pid"
}

refuse() {
  echo "$1"
  kill $$
  exit 1
}

# The test may not be root, so it only notes the owner of a file.
chown() { # USER FILE...
  local file
  for file in "${@:2}"; do echo "$1" > "$file.owner"; done
}
chgrp() { :; }
useradd() { :; }
groupadd() { :; }

finish() { # SIGNAL NAME
  local process
  process=$(cat "$ROOT/$2.pid")
  kill -s "$1" "$process"
  wait "$process" || true
}

systemctl() {
  local verb=$1 name=${!#}
  name=${name#holdfast@}
  case $verb in
    start | enable) start "$name" ;;
    stop | disable) finish TERM "$name" ;;
    restart) finish TERM "$name"; start "$name" ;;
    reload)
      kill -s HUP "$(cat "$ROOT/$name.pid")"
      until grep certificates "$ROOT/$name.log"; do sleep 0.1; done ;;
  esac
}

sudo() { # -u USER COMMAND...
  shift 2
  "$@"
}

# What no page tells anybody to do.
lose_machines() {
  local name
  for name in "$@"; do
    finish KILL "$name"
    rm -r "$ROOT/lib/$name" "$ROOT/etc/$name.key.owner"
  done
}

end_all() {
  local file
  for file in "$ROOT"/*.pid; do kill -s KILL "$(cat "$file")" 2> /dev/null || true; done
  tail -n 12 "$ROOT"/*.log
}
trap end_all EXIT
