# Runs in a network namespace of its own, and makes a second one. Starts etcd and three nodes, prints their status, and kills one of them.
export XDG_RUNTIME_DIR="$PWD"
mount -t tmpfs none /run
# A node would find there that it was a member of an earlier run, and wait for that cluster.
mount -t tmpfs none /dev/shm
# These nodes must not replace the token of a real node on port 7400. So they get a temporary folder without the tokens.
mkdir /run/outer
mount --rbind /tmp /run/outer
mount -t tmpfs none /tmp
find /run/outer -mindepth 1 -maxdepth 1 ! -name holdfast-0 -exec ln -st /tmp {} +
ip link set lo up
ip netns add far
ip link add near type veth peer name far netns far
ip address add 10.9.0.1/24 dev near
ip link set near up
ip -n far address add 10.9.0.2/24 dev far
ip -n far link set far up
ip -n far link set lo up

etcd --listen-client-urls http://10.9.0.1:2379 --advertise-client-urls http://10.9.0.1:2379 >etcd.log 2>&1 &
$HOLDFAST node --store etcd://10.9.0.1 >near.log &
export tokens="$(dirname "$(mktemp -u)")/holdfast-0"
mkdir -p -m 700 far far/holdfast "$tokens"
# Replaces the shell with the command on the second host, which has tokens of its own.
far() {
  XDG_RUNTIME_DIR="$PWD/far" exec ip netns exec far \
    sh -c 'mount --bind far/holdfast "$tokens" && exec "$@"' far $HOLDFAST "$@"
}
far node --store etcd://10.9.0.1 >far.log &
first=$!
until grep -qs 'listens at' far.log; do sleep 1; done
far node --store etcd://10.9.0.1 >second.log &
until grep -qs 'installs view .*,.*,' near.log; do sleep 1; done
$HOLDFAST run one-lock -- sleep 2 2>alone.log
$HOLDFAST status --json
# The node of a program dies. Its lock must outlast the session timeout, at the other node of its machine.
(far run other-lock -- sh -c "sleep 2; kill -9 $first; sleep 13")
