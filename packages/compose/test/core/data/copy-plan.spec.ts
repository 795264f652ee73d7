import { expect, it } from 'vitest'
import { parseDataPath, planCopy, sourceNameOf } from '../../../src/core/data/copy-plan.ts'

it('tells paths in a project from local ones', () => {
  for (const local of ['-', 'a/b', './a/b:c', '/a:b']) expect(parseDataPath(local)).toBeUndefined()
  expect(['a/b:/c:d', 'a/volume/b:', 'a/volume:c'].map(parseDataPath)).toEqual([
    { project: 'a', kind: 'service', owner: 'b', path: '/c:d' },
    { project: 'a', kind: 'volume', owner: 'b', path: '/' },
    { project: 'a', kind: 'service', owner: 'volume', path: 'c' },
  ])
  expect(() => parseDataPath('web:/config')).toThrow('write ./web:/config')
})

it('names a source by its last segment, and contents by a dot', () => {
  expect(['a/b', 'a/b/', 'a/.', '/', '..'].map(sourceNameOf)).toEqual(['b', 'b', '.', '.', '.'])
})

it('unpacks an archive only into a directory that exists', () => {
  const archive = { kind: 'archive', name: '.' } as const
  expect(planCopy(archive, { path: '/a', kind: 'directory' })).toBe('into')
  expect(() => planCopy(archive, { path: '/a', kind: undefined })).toThrow('not a directory')
})
