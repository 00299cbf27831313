#!/bin/sh
# Gives this host a /dev of its own, in which it can have its own /dev/log.
set -e
mkdir -p /run/own-dev
mount -t tmpfs -o mode=755 tmpfs /run/own-dev
cd /dev
cp -a null zero full random urandom fd stdin stdout stderr /run/own-dev
mkdir /run/own-dev/shm
mount --bind shm /run/own-dev/shm
cd /
mount --move /run/own-dev /dev
