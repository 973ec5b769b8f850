# What the commands of operating.md find on a real machine, played by this one: the command, and a
# systemd that does with the unit what it says.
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
        "ExecStart=/usr/bin/env holdfast node") is_known=yes ;;
      esac
    done <<< "${UNIT//%i/$name}"
    [ "$is_known" = yes ]
    export HOLDFAST_PORT=$PORT
    exec "$NODE" --conditions=@holdfast/source "$COMMAND" node > "$ROOT/$name.log" 2>&1
  ) &
  echo $! > "$ROOT/$name.pid"
}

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
    start) start "$name" ;;
    stop) finish TERM "$name" ;;
    restart) finish TERM "$name"; start "$name" ;;
    reload)
      kill -s HUP "$(cat "$ROOT/$name.pid")"
      until grep certificates "$ROOT/$name.log"; do sleep 0.1; done ;;
    kill) finish KILL "$name" ;;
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
    rm -r "$ROOT/lib/$name"
  done
}

end_all() {
  local file
  for file in "$ROOT"/*.pid; do kill -s KILL "$(cat "$file")" 2> /dev/null || true; done
  tail -n 12 "$ROOT"/*.log
}
trap end_all EXIT
