import { expect, it } from 'vitest'
import { appendOutput, failureIn, OUTPUT_CHARS_MAX } from '../../../src/core/qemu/qemu-output.ts'

const DEPRECATED = "qemu-system-x86_64: warning: Machine type 'pc-q35-7.2' is deprecated: too old"
const REFUSED = "qemu-system-x86_64: Unknown savevm section or instance 'virtio-rng' 0"

it.each([
  DEPRECATED,
  'qemu-system-x86_64: -device virtio-blk-pci,drive=disk: warning: an option is deprecated',
  'qemu-system-aarch64: info: something is as it should be',
  'qemu-system-x86_64: terminating on signal 15 from pid 1 (systemd)',
])('%s is no failure, and follows the error if there is one', (notice) => {
  expect(failureIn(`${notice}\n`)).toBe('')
  expect(failureIn(`${notice}\n${REFUSED}\n`)).toBe(`${REFUSED}\n${notice}`)
})

it('the output is bounded, and the rest of a warning that was cut does not become an error', () => {
  const last = `${DEPRECATED}\n`
  const first = `${DEPRECATED.padEnd(OUTPUT_CHARS_MAX - last.length - 1, '.')}\n`
  expect(appendOutput(first, last)).toBe(first + last)
  expect(appendOutput(`${first.trimEnd()}.\n`, last)).toBe(last)
  expect(appendOutput('', `${'x'.repeat(2 * OUTPUT_CHARS_MAX)}\n`)).toHaveLength(OUTPUT_CHARS_MAX)
})
