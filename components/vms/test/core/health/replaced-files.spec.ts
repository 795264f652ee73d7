import { expect, it } from 'vitest'
import { mapsReplacedFile, replacedFilesAdvice } from '../../../src/core/health/replaced-files.ts'

const line = (mode: string, path: string): string =>
  `7f1c2a400000-7f1c2a428000 ${mode} 00028000 fe:01 1835023                    ${path}\n`

it.each([
  ['r-xp', '/usr/lib/x86_64-linux-gnu/libpixman-1.so.0.44.0 (deleted)', true],
  ['r-xp', '/opt/my apps/node (deleted)', true],
  ['r-xp', '/usr/bin/qemu-system-x86_64', false],
  ['r--p', '/usr/lib/locale/locale-archive (deleted)', false],
  ['r-xs', '/memfd:tcg-jit (deleted)', false],
  ['rwxs', '/dev/zero (deleted)', false],
  ['r-xp', '/usr/lib/mycelium/prebuilds/linux-x64/ram.node (deleted)', false],
])('a mapping %s of %s is replaced code: %s', (mode, path, isReplaced) => {
  const maps = line('r-xp', '[vdso]') + line(mode, path) + line('rw-p', '')
  expect(mapsReplacedFile(maps)).toBe(isReplaced)
})

it('names each guest once, with all its machines', () => {
  const reports = [
    { node: 'b', vms: ['web', 'db'] },
    { node: 'a', vms: ['web'] },
  ]
  expect(replacedFilesAdvice(reports)?.message).toMatch(/: db on b; web on a and b$/)
  expect(replacedFilesAdvice([{ node: 'a', vms: [] }])).toBeUndefined()
})
