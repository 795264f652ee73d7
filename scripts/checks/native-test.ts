/** Runs native/test under AddressSanitizer and UndefinedBehaviorSanitizer. Prints TAP. */
import { spawnSync } from 'node:child_process'
import { buildAllNativeTests } from '../../test-support/native-build.ts'

const ASAN_OPTIONS = [
  'detect_stack_use_after_return=1',
  // Each exception scans the store of returned frames, and the fuzzers throw 100,000 of them.
  'max_uar_stack_size_log=17',
  // Freed memory stays poisoned for this long. Each fork copies its page tables.
  'quarantine_size_mb=32',
]

const program = await buildAllNativeTests({
  name: 'native-test',
  prefix: '',
  flags: [
    '-O1',
    '-fno-omit-frame-pointer',
    '-fsanitize=address,undefined',
    '-fno-sanitize-recover=all',
  ],
})
const { status } = spawnSync(program, process.argv.slice(2), {
  stdio: 'inherit',
  env: {
    ...process.env,
    ASAN_OPTIONS: ASAN_OPTIONS.join(':'),
    UBSAN_OPTIONS: 'print_stacktrace=1',
  },
})
process.exitCode = status ?? 1
