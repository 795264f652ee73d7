import { defineConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'

/** Tests run on the sources, never on a stale build; `ssr` is what vitest's workers resolve by. */
const conditions = ['@mycelium/source', 'node', 'import', 'default']

/** They look for one case among many, which takes three times as long when it is measured. */
const SEARCHES = 'packages/*/test/**/*.{property,sim}.spec.ts'
/** Real processes, sockets, disks and guests. */
const SYSTEM = 'packages/*/test/**/*.node.spec.ts'
/** Commands as a person uses them, networks and guests. */
const COMMANDS = 'packages/*/test/**/*.e2e.spec.ts'

/** Those of them that keep two processors busy, have leases of a second, or weigh a process. */
const ALONE_NAMES =
  'demo,demo-end,faults,lan,kubernetes,loaded,memory-drill,pair,survive-disk,volume-drill'
const ALONE = `packages/*/test/{${ALONE_NAMES}}.e2e.spec.ts`

const SEEDS = 'scripts/ci/property-seed-setup.ts'
const SET_UP = [SEEDS, 'scripts/ci/child-coverage-setup.ts']

/** Bound on one test of real processes: a guest under emulation boots in seconds, not minutes. */
const SYSTEM_TEST_TIMEOUT_MS = 120_000

/** Bound on one test in memory. */
const UNIT_TEST_TIMEOUT_MS = 60_000
/** Bound on one search: two minutes of computing, on a machine that does other things too. */
const SEARCH_TIMEOUT_MS = 600_000

/** Simulations and commands as a person uses them take minutes: the end must not wait for one. */
const LONG = /[.](?:sim|e2e)[.]spec[.]ts$/
/** It takes as long as all others of its group together. */
const FIRST = /compose[.]e2e/
/** Short leases do not run beside CI's first checks, one of which is a whole demo. */
const LAST = /(?:faults|memory-drill)[.]e2e/

class LongFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files)
    const rank = ({ moduleId }: TestSpecification): number =>
      FIRST.test(moduleId) ? 0 : LONG.test(moduleId) && !LAST.test(moduleId) ? 1 : 2
    return sorted.toSorted((one, other) => rank(one) - rank(other))
  }
}

/** A process for each file costs more than most of the tests. */
const isolate = false

const shared = {
  resolve: { conditions },
  ssr: { resolve: { conditions } },
}

const inMemory = {
  isolate,
  execArgv: ['--conditions=@mycelium/source'], // for what a test starts outside of vite
  maxWorkers: '100%', // by default all processors but one, which of two is one
  sequence: { groupOrder: 0 },
}

const system = {
  isolate,
  execArgv: ['--conditions=@mycelium/source'],
  setupFiles: SET_UP,
  testTimeout: SYSTEM_TEST_TIMEOUT_MS,
  hookTimeout: SYSTEM_TEST_TIMEOUT_MS,
}

/** So many files at a time, after those of lower groups. */
const inParallel = (maxWorkers: number, groupOrder: number) => {
  return { fileParallelism: maxWorkers > 1, maxWorkers, sequence: { groupOrder } }
}

export default defineConfig({
  test: {
    globalSetup: ['scripts/ci/end-with-parent.ts'],
    reporters: ['default', './scripts/ci/vitest-last-line.ts'],
    sequence: { sequencer: LongFirst },
    projects: [
      {
        ...shared,
        test: {
          ...inMemory,
          name: 'unit',
          testTimeout: UNIT_TEST_TIMEOUT_MS,
          include: ['packages/*/test/**/*.spec.ts'],
          setupFiles: SET_UP,
          exclude: [SEARCHES, SYSTEM, COMMANDS],
        },
      },
      {
        ...shared,
        test: {
          ...inMemory,
          name: 'searches',
          // Node loads them itself: through vite each use of an import is a call.
          experimental: { viteModuleRunner: false, nodeLoader: false },
          execArgv: [...inMemory.execArgv, '--max-semi-space-size=64'],
          testTimeout: SEARCH_TIMEOUT_MS,
          setupFiles: SEEDS,
          include: [SEARCHES],
        },
      },
      // One or two processes each, which mostly wait: two files at a time.
      { ...shared, test: { ...system, name: 'system', include: [SYSTEM], ...inParallel(2, 1) } },
      {
        ...shared,
        test: { ...system, name: 'commands', include: [ALONE], ...inParallel(1, 2) },
      },
      // Last: in CI the checks have ended by then, and left their processor.
      {
        ...shared,
        test: {
          ...system,
          name: 'light-commands',
          include: [COMMANDS],
          exclude: [ALONE],
          ...inParallel(2, 3),
        },
      },
    ],
    coverage: {
      include: ['packages/*/src/**/*.ts'],
      reportOnFailure: true,
      reporter: ['text-summary', 'json'],
    },
  },
})
