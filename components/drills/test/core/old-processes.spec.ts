import { expect, it } from 'vitest'
import { oldProcesses } from '../../src/core/old-processes.ts'

const seen = (pid: number, line: string) => ({ pid, args: line.split(' ') })
const before = [
  seen(1, 'node /opt/one/dist/bin.js up'),
  seen(2, 'node /opt/one/dist/bin.js internal vm-host'),
  seen(3, 'qemu -m 256'),
  seen(4, 'node /opt/one/dist/bin.js relay --successor=/opt/one/dist/bin.js'),
]

it('accepts a daemon that has executed the new release, and new processes', () => {
  const after = [
    seen(1, 'node /opt/one-b/dist/bin.js up'),
    seen(7, 'qemu -m 256'),
    seen(8, 'node /opt/two/dist/bin.js relay --successor=/opt/one/dist/bin.js'),
  ]
  expect(oldProcesses(before, after)).toEqual([])
})

it('finds processes that stayed, and later ones that run the former release', () => {
  const after = [
    ...before,
    seen(8, 'node /opt/one/dist/bin.js internal vm-host'),
    seen(9, '/opt/one/guard/guard qemu'),
  ]
  expect(oldProcesses(before, after)).toEqual(after)
})
