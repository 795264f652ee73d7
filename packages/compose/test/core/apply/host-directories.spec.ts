import { expect, it } from 'vitest'
import { concludeImports, settleHostDirectories } from '../../../src/core/apply/host-directories.ts'
import type { HostDirectory } from '../../../src/core/model/project-source.ts'

const at = (path: string, rest: Partial<HostDirectory> = {}): HostDirectory => ({
  ...{ path, guestPath: `/srv/host/root${path}`, spot: { file: 'compose.yaml', line: 4 } },
  ...{ kind: 'folder', mode: 0o755, uid: 0, gid: 0, hasFiles: false, ...rest },
})
const FULL = at('/a', { hasFiles: true })
const IMPORTED = { ...FULL, imported: [] }

it('refuses to replace files by an empty directory', () => {
  const message = /^compose.yaml:4: \/a has data here.*--import \/a, .*--share \/a=NAME$/
  expect(() => settleHostDirectories([FULL], [])).toThrow(message)
})

it('counts an interrupted import only if its files have left the stage', () => {
  const empty = { path: '/a', guestPath: FULL.guestPath, origin: 'empty', isMounted: true } as const
  const records = [empty, { ...empty, origin: 'importing', staged: '/stage/a' } as const]
  expect(concludeImports(records, ['/stage/a'])).toEqual([empty])
  expect(concludeImports(records, [])).toEqual([{ ...empty, origin: 'imported' }])
})

it('imports once, and keeps the data with or without the option and the files', () => {
  const { changes, records } = settleHostDirectories([IMPORTED, at('/a/b'), at('/c')], [])
  expect(changes).toEqual(['host path /a: imported', 'host path /c: starts empty'])
  for (const later of [IMPORTED, FULL, at('/a')]) {
    expect(settleHostDirectories([later, at('/c')], records)).toMatchObject({
      toImport: [],
      changes: [],
      kept: later.hasFiles ? [expect.stringContaining("the guest's data is kept")] : [],
    })
  }
})

it('says once that a directory is left behind, and knows it when it returns', () => {
  const first = settleHostDirectories([IMPORTED], [])
  const second = settleHostDirectories([], first.records)
  expect(second.changes).toEqual([expect.stringContaining('/a: no longer mounted')])
  expect(settleHostDirectories([], second.records).changes).toEqual([])
  expect(settleHostDirectories([FULL], second.records).records).toEqual(first.records)
})
