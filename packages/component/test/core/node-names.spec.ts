import { expect, it } from 'vitest'
import { namesOfNodes, resolveNodeName, withNodeNames } from '../../src/core/node-names.ts'

const ID = '12D3KooWCw3DKrJ24qA1mK5CzNvu9eRiGyddxiS338uTArUcM9Fs'
const UNNAMED = '12D3KooWAviiJpLS6gLokqc4Risigy1QTX8d9f1dn13uAFX53tmD'
const names = namesOfNodes([{ node: ID, name: 'nuc-1' }, { node: UNNAMED }])

it.each([
  [`${ID} is unreachable`, 'nuc-1 is unreachable'],
  [`runs on ${ID}.`, 'runs on nuc-1.'],
  [`${ID},${ID} (${ID}'s disk)`, "nuc-1,nuc-1 (nuc-1's disk)"],
  [`held by ${ID}/web`, 'held by nuc-1/web'],
])('replaces the ids in %s', (text, named) => {
  expect(withNodeNames(text, names)).toBe(named)
})

it.each([
  `/ip4/192.0.2.1/tcp/7752/p2p/${ID}`,
  `nuc-1 (${ID})`,
  `${ID}x`,
  `token.${ID}`,
  `${ID}-copy`,
  UNNAMED,
])('leaves %s as it is', (text) => {
  expect(withNodeNames(text, names)).toBe(text)
})

it('resolves a name, passes on what is no name, and refuses an unknown one', () => {
  expect(resolveNodeName('nuc-1', names)).toBe(ID)
  expect(resolveNodeName('NUC-1', names)).toBe(ID)
  expect(resolveNodeName(UNNAMED, names)).toBe(UNNAMED)
  expect(() => resolveNodeName('nuc', names)).toThrow('no node is named nuc: ')
})

it.each([
  ['ID cannot be reached', 'the former nuc-2 cannot be reached'],
  [
    'see mycelium status. Without ID, it stops',
    'see mycelium status. Without the former nuc-2, it stops',
  ],
  ['run mycelium revoke ID --reason compromised', 'run mycelium revoke ID --reason compromised'],
  ['nuc-2 (ID) was revoked', 'nuc-2 (ID) was revoked'],
])('names a former member, except in a command: %s', (text, shown) => {
  const id = `12D3KooW${'a'.repeat(44)}`
  const named = withNodeNames(text.replace('ID', id), new Map([[id, 'the former nuc-2']]))
  expect(named).toBe(shown.replace('ID', id))
})
