#!/usr/bin/env bash
# Unpacks Debian's programs for the tests. Nothing is installed, so no package starts a service or looks at a disk.
set -euo pipefail
cache="$(cd "$(dirname "$0")/../../../.." && pwd)/node_modules/.cache"
mkdir -p "$cache"
work=$(mktemp -d "$cache/debian-XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"

apt-get download -qq libdlm3 dlm-controld libdlmcontrol3 lvm2-lockd libsanlock-client1 ocfs2-tools-dev comerr-dev
mkdir debian
# Debian's own libdlm lies apart, where no program finds it.
dpkg -x libdlm3_*.deb debian/original
rm libdlm3_*.deb
for package in *.deb; do dpkg -x "$package" debian/programs; done

rm -rf "$cache/debian"
mv debian "$cache/debian"
echo "Debian's programs are in $cache/debian."
