# Runs in a network namespace of its own, with etcd, and makes two pods. The pod `a` runs a daemon. The pod `b` runs
# an embedded node, which asks for a lock, and a daemon. $1 names what lies between them.
mount -t tmpfs none /run
# These nodes must not replace the token of a real node on port 7400. So they get a temporary folder without the tokens.
mkdir /run/outer
mount --rbind /tmp /run/outer
mount -t tmpfs none /tmp
find /run/outer -mindepth 1 -maxdepth 1 ! -name holdfast-0 -exec ln -st /tmp {} +
ip link set lo up
ip link add pods type bridge
ip address add 10.9.0.9/24 dev pods
ip link set pods up
etcd --listen-client-urls http://10.9.0.9:2379 --advertise-client-urls http://10.9.0.9:2379 >etcd.log 2>&1 &

inside() {
  pod=$1
  shift
  XDG_RUNTIME_DIR="/run/$pod" TMPDIR="/run/$pod" ip netns exec "$pod" "$@"
}
# In the pod $1, passes connections from host $2, port $3 on to host $4, port $5.
relay() {
  inside "$1" "$NODE" -e "net.createServer((near) =>
    stream.pipeline(near, net.connect($5, '$4'), near, () => {})).listen($3, '$2', () => console.log('up'))" >"$1.relay" &
  until [ -s "$1.relay" ]; do sleep 0.2; done
}
export STORE=etcd://10.9.0.9
number=0
for pod in a b; do
  number=$((number + 1))
  mkdir -m 700 /run/$pod
  ip netns add $pod
  ip link add to-$pod type veth peer name eth0 netns $pod
  ip link set to-$pod master pods up
  ip -n $pod address add 10.9.0.$number/24 dev eth0
  ip -n $pod link set eth0 up
  ip -n $pod link set lo up
  case $1 in
  proxy)
    relay $pod 127.0.0.1 2379 10.9.0.9 2379
    STORE=etcd://127.0.0.1
    ;;
  mesh)
    relay $pod 10.9.0.$number 15006 127.0.0.1 7400
    inside $pod nft 'add table t; add chain t c { type nat hook prerouting priority -100; }
      add rule t c iif eth0 tcp dport 1-65535 redirect to 15006'
    ;;
  policy)
    inside $pod nft 'add table t; add chain t c { type filter hook input priority 0; }
      add rule t c iif eth0 tcp flags == syn drop'
    ;;
  esac
done

inside a $HOLDFAST node --store $STORE ${LISTEN:+--host $LISTEN} --name first --quick-start >first.log &
until grep -qs 'installs view' first.log; do sleep 0.2; done
inside b $HOLDFAST node --store $STORE ${LISTEN:+--host $LISTEN} --name daemon >daemon.log &
until grep -qs 'listens at' daemon.log; do sleep 0.2; done
inside b $REPLICA >call.log 2>embedded.log
until grep -qsE 'installs view|cannot reach.*to help' daemon.log; do sleep 0.2; done
inside b $HOLDFAST status >status.log 2>&1 || true
