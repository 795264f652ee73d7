import { expect, test } from 'vitest'
import { inLoadOrder, withoutSignature } from '../../src/core/boot-modules.ts'

const DEPENDENCIES = `net/llc.ko.xz:
net/stp.ko.xz: net/llc.ko.xz
net/bridge.ko.xz: net/stp.ko.xz net/llc.ko.xz
net/veth.ko.xz:
`

test('each module follows those that it needs, once, and built-in ones are left out', () => {
  const paths = inLoadOrder(DEPENDENCIES, ['veth', 'ext4', 'bridge', 'stp'])
  expect(paths).toEqual(['veth', 'llc', 'stp', 'bridge'].map((name) => `net/${name}.ko.xz`))
})

test('a module loses its signature and nothing else', () => {
  const module = Buffer.from('a module that is longer than the mark')
  const info = Buffer.of(0, 0, 2, 0, 0, 0, 0, 0, 0, 0, 1, 2)
  const mark = Buffer.from('~Module signature appended~\n')
  const signed = Buffer.concat([module, Buffer.alloc(258, 1), info, mark])
  expect(withoutSignature(signed)).toEqual(module)
  expect(withoutSignature(module)).toEqual(module)
})
