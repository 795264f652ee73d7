/** Runs native/test under AddressSanitizer and UndefinedBehaviorSanitizer. Prints TAP. */
import { spawnSync } from 'node:child_process'
import { buildAllNativeTests } from '../../test-support/native-build.ts'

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
    ASAN_OPTIONS: 'detect_stack_use_after_return=1',
    UBSAN_OPTIONS: 'print_stacktrace=1',
  },
})
process.exitCode = status ?? 1
