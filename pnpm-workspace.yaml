packages: ['packages/*', 'components/*', e2e, examples, native, scripts, test-support]
# The root has no dependencies, because npm would install them all for an installation from git.
# The tools are declared in other manifests, and hoisted so that the root can use them.
publicHoistPattern:
  - '@changesets/cli'
  - '@types/node'
  - '@typescript/native'
  - dependency-cruiser
  - knip
  - node-linux-*
  - oxfmt
  - oxlint
  - oxlint-tsgolint
  - pnpm
  - publint
  - rolldown
  - tsup
  - typedoc
  - typescript
  - vitest
linkWorkspacePackages: true
# Engine checks apply to the Node that runs the tools, not the one that started the install.
nodeVersion: 26.15.1
# An install script that is not listed makes the install fail. esbuild works without its own;
# pnpm's links its native program and downloads nothing. We use only the C sources of lz4 and
# xxhash-addon, compiled into our own addon. The script of protobufjs only prints a warning.
allowBuilds:
  { esbuild: false, lz4: false, pnpm: true, protobufjs: false, ssh2: false, xxhash-addon: false }
# ssh2 runs without its native parts, and its types use our version of Node's.
# Keyv's test suite is given our vitest, and never imports sqlite3, which has an install script.
overrides:
  'cpu-features:optional': '-'
  'nan:optional': '-'
  '@types/ssh2>@types/node': '-'
  '@keyv/test-suite>@vitest/coverage-v8': '-'
  '@keyv/test-suite>sqlite3': '-'
  '@keyv/test-suite>vitest': '-'
# scripts/with-node.sh installs what is missing; `pnpm exec` must not do it a second time.
verifyDepsBeforeRun: false
minimumReleaseAgeExclude:
  - zod@4.7.4
