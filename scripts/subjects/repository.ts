/** The subjects that test the repository: its tools, packages, examples and models. */
import { PACKAGE_NAMES, packagePath } from '../../test-support/package-paths.ts'
import { readSessions } from '../checks/readmes.ts'
import { OWN_COVERAGE } from './own-coverage.ts'
import { exitCode, packageTests, type Subject, tap } from './subject.ts'

export const REPOSITORY_SUBJECTS: readonly Subject[] = [
  {
    name: 'examples',
    packages: ['spores', 'raft', 'lease', 'consensus', 'ram', 'rhizomorph', 'storage', 'node'],
    needs: ['root', 'qemu', 'arm64'],
    reads: ['examples/**', '{packages,components}/*/package.json', 'scripts/build/**'],
    short: {
      covers: 'publishing to Verdaccio, and the libraries, the demo and the examples from there',
      steps: [tap('check:examples')],
    },
    long: { covers: '20 kills of each example' },
  },
  {
    name: 'models',
    packages: [],
    needs: ['spin'],
    reads: ['models/*.pml'],
    short: {
      covers: 'the models of hung disks and paused processes, and their known bugs',
      steps: [tap('check:models')],
    },
  },
  {
    name: 'native',
    packages: ['ram'],
    needs: [],
    short: { covers: 'the C++ tests under ASan and UBSan', steps: [tap('check:native')] },
    long: {
      covers: 'the same tests in emulated arm64 guests, with pages of 4 and 16 KiB',
      steps: [tap('arm64-guest'), tap('arm64-guest', '--flavor', 'arm64-16k')],
    },
  },
  {
    name: 'own-coverage',
    packages: Object.keys(OWN_COVERAGE),
    needs: ['root', 'acme', 'places'],
    reads: Object.keys(OWN_COVERAGE).map((name) => packagePath(`${name}/test/**`)),
    short: {
      covers: "that these packages' own tests run 80 % of their lines",
      steps: [tap('check:own-coverage')],
    },
  },
  {
    name: 'packaging',
    packages: PACKAGE_NAMES,
    // The example in the README of `ceph` starts a cluster.
    needs: ['root', 'arm64', 'ceph', 'mmdebstrap'],
    reads: [
      'scripts/{build,package}/**',
      'README.md',
      '{packages,components}/*/{README.md,ADVANCED.md,examples/*}',
      ...readSessions().keys(),
    ],
    short: {
      covers: "arm64, Wine, the tarballs, the Debian package, and the docs' programs",
      steps: [
        tap('check:arm64'),
        tap('check:prebuilds'),
        exitCode('check:publint'),
        tap('check:pack'),
        tap('check:tarball'),
        tap('check:portability'),
        tap('check:package'),
        tap('check:git'),
      ],
    },
    long: {
      covers: 'lintian, and a daemon on emulated arm64',
      needs: ['lintian'],
      steps: [tap('check:arm64'), tap('check:package')],
    },
  },
  {
    name: 'simulations',
    packages: [
      ...['consensus', 'endophyte', 'identity', 'processes'],
      ...['raft', 'rhizomorph', 'spores', 'storage'],
    ],
    needs: [],
    tests: packageTests(
      'consensus/test/decisions.sim',
      'consensus/test/founding.sim',
      'endophyte/test/disk.sim',
      'identity/test/core/audit-checker.property',
      'identity/test/core/facts-state.property',
      'processes/test/processes.sim',
      'raft/test/known-bugs.sim',
      'raft/test/raft.sim',
      'rhizomorph/test/known-bugs.sim',
      'spores/test/known-bugs.sim',
      'spores/test/lists.sim',
      'spores/test/misuse.property',
      'spores/test/pair.sim',
      'spores/test/pair-stalls.sim',
      'spores/test/primary.sim',
      'storage/test/storage.sim',
    ),
    short: { covers: 'the searches that take more than ten seconds, with every fourth known bug' },
    long: { covers: 'more seeds, and every known bug' },
  },
  {
    name: 'tooling',
    packages: ['simulator'],
    needs: ['qemu'],
    reads: ['scripts/**', '*.{json,ts}', '.*.{json,jsonc,mjs}', '{packages,components}/*/bench/**'],
    short: {
      covers: 'the scripts of this repository, and that its checks detect violations',
      steps: [
        tap('check:ci'),
        tap('check:ci-report'),
        tap('check:schedule'),
        tap('check:line-markers'),
        tap('check:usage'),
        tap('check:bootstrap'),
        tap('check:sim'),
        tap('check:bench'),
        tap('check:ended'),
        tap('check:rules'),
      ],
    },
    long: { covers: 'violations for the slow checks', steps: [tap('check:rules')] },
  },
]
