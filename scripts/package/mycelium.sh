#!/bin/sh
# Launches the command `mycelium` of a package, with the Node that lies beside this file.
self=$(readlink -f "$0")
root=${self%/bin/*}
exec "$root/bin/node" "$root/dist/bin.js" "$@"
