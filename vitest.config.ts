import { join } from 'node:path'
import { defineConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { SMOKE } from './scripts/subjects/quick.ts'
import { SUBJECTS } from './scripts/subjects/subjects.ts'

const ALL = '{packages,components}/*/test/**/*.spec.ts'
/** Property tests and simulations. Measuring their coverage would triple their time. */
const SEARCHES = '{packages,components}/*/test/**/*.{property,sim}.spec.ts'
/** Tests with real processes, sockets, disks and guests. */
const SYSTEM = '{packages,components}/*/test/**/*.node.spec.ts'
const LONG_SEARCHES = SUBJECTS.find(({ name }) => name === 'simulations')?.tests ?? []

/** The directory in which Node keeps compiled modules, and sources without their types. */
const COMPILE_CACHE = join(import.meta.dirname, 'node_modules/.cache/sources')
const IS_MEASURED = process.env['MYCELIUM_WORKER_COVERAGE'] !== undefined

const SEEDS = 'scripts/ci/property-seed-setup.ts'
const COVERAGE = ['scripts/ci/child-coverage-setup.ts', 'scripts/ci/worker-coverage-setup.ts']

/**
 * These V8 flags make full collections rare. A worker has all packages in its heap, and would mark
 * it again after every 64 MiB of new buffers, which took a sixth of the workers' CPU time.
 */
const FEW_COLLECTIONS = [
  '--external-memory-accounted-in-global-limit',
  '--initial-old-space-size=512',
  '--no-memory-reducer',
]

/** The time limit of a test with real processes. An emulated guest boots in seconds. */
const SYSTEM_TEST_TIMEOUT_MS = 120_000
/** The time limit of a test in memory. */
const UNIT_TEST_TIMEOUT_MS = 60_000
/** The time limit of a search: a minute of CPU time, at a low priority on a busy machine. */
const SEARCH_TIMEOUT_MS = 600_000

/** Starts the simulations first. They are small files, which vitest would start last. */
class LongFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => (/[.]sim[.]/.test(moduleId) ? 0 : 1)
    return (await super.sort(files)).toSorted((one, other) => rank(one) - rank(other))
  }
}

const common = {
  // The last lines of CI show only an assertion's message, so it must hold the values.
  chaiConfig: { truncateThreshold: 500 },
  isolate: false, // A process for each file would cost more than most of the tests.
  // Node loads the files itself. Vite would transform them in each run, bypass the compile cache,
  // and turn each use of an import into a call.
  experimental: { viteModuleRunner: false, nodeLoader: false },
  // Tests run on the sources, never on a stale build.
  execArgv: ['--conditions=@mycelium/source', ...FEW_COLLECTIONS],
  setupFiles: [SEEDS, ...(IS_MEASURED ? COVERAGE : [])],
  // The cache has one entry for each path, so sources with line markers need their own.
  env: { NODE_COMPILE_CACHE: IS_MEASURED ? `${COMPILE_CACHE}-measured` : COMPILE_CACHE },
}

const unit = {
  ...common,
  testTimeout: UNIT_TEST_TIMEOUT_MS,
  maxWorkers: '100%', // The default leaves one core free, which is half of two.
  sequence: { groupOrder: 0 },
}

const search = {
  ...unit,
  execArgv: [...common.execArgv, '--max-semi-space-size=64'],
  testTimeout: SEARCH_TIMEOUT_MS,
  setupFiles: [SEEDS],
  env: {}, // The patched copies of the sources would fill the compile cache.
}

/** Runs `maxWorkers` files at a time, after the projects with a lower `groupOrder`. */
const system = (init: { readonly maxWorkers: number; readonly groupOrder: number }) => ({
  ...common,
  setupFiles: [...common.setupFiles, 'scripts/ci/warnings-setup.ts'],
  testTimeout: SYSTEM_TEST_TIMEOUT_MS,
  hookTimeout: SYSTEM_TEST_TIMEOUT_MS,
  fileParallelism: init.maxWorkers > 1,
  maxWorkers: init.maxWorkers,
  sequence: { groupOrder: init.groupOrder },
})

const project = <Options>(
  name: string,
  options: Options,
  include: readonly string[],
  exclude: readonly (readonly string[])[] = [],
) => ({
  test: { ...options, name, include: [...include], exclude: exclude.flat() },
})

export default defineConfig({
  test: {
    globalSetup: ['scripts/ci/end-with-parent.ts'],
    reporters: ['default', './scripts/ci/vitest-last-line.ts'],
    sequence: { sequencer: LongFirst },
    projects: [
      project('unit', unit, [ALL], [[SEARCHES, SYSTEM]]),
      project('searches', search, [SEARCHES], [LONG_SEARCHES]),
      project('long-searches', search, LONG_SEARCHES),
      project('smoke', system({ maxWorkers: 2, groupOrder: 1 }), SMOKE),
      project('system', system({ maxWorkers: 2, groupOrder: 2 }), [SYSTEM], [SMOKE]),
      project('e2e', system({ maxWorkers: 1, groupOrder: 3 }), [
        'e2e/!(node_modules)/**/*.spec.ts',
      ]),
    ],
  },
})
