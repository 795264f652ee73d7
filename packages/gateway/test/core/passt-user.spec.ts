import { expect, it } from 'vitest'
import { runAsArguments } from '../../src/core/passt-user.ts'

it.each([
  ['on a machine', '         0          0 4294967295\n', ['--runas', '65534:65529']],
  ['in a container', '0 1000 1\n1 100000 65529\n', ['--runas', '0:65529']],
  ['where the ids end just before the group', '0 100000 65529\n', []],
  ['where only root is mapped', '0 1000 1\n', []],
])('chooses the user and group for passt %s', (_, gidMap, expected) => {
  expect(runAsArguments(gidMap)).toEqual(expected)
})
