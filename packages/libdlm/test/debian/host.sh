#!/bin/sh
# Usage: unshare --map-root-user --mount host.sh FOLDER COMMAND...
# Runs the command on a pretended host, whose kernel files are plain files of the folder.
set -eu
folder=$1
shift
mount --bind "$folder/kernel" /sys/kernel
mount --bind "$folder/devices" /proc/devices
# No real device is within reach, and neither is the machine's log.
mount --bind /dev/null "$folder/dev/null"
mount --rbind "$folder/dev" /dev
exec "$@"
