#!/bin/sh
# Builds the command `mycelium` for an installation from git. npm runs this twice in a temporary
# clone, and then packs the `files` of package.json. pnpm also runs it after each install in a
# checkout, where there is nothing to do.
set -eu
case ${npm_config_user_agent-} in pnpm/*) exit ;; esac
# `npm install --global` links the clone to the place where it will unpack the package, and would
# overwrite its own input (npm/cli#6984). _PACOTE_NO_PREPARE_ is set only in such a clone.
link=${npm_config_global_prefix-}/lib/node_modules/mycelium
if [ -n "${_PACOTE_NO_PREPARE_-}" ] && [ -L "$link" ]; then rm "$link" && mkdir "$link"; fi
exec sh "${0%/*}/with-node.sh" --only-node scripts/build/take-node.ts
