import { expect, it } from 'vitest'
import { importKeys, isUnused, LEFT_OUT_NAMES_MAX } from '../../../src/core/state/import-keys.ts'
import { PrimaryState } from '../../../src/core/state/primary-state.ts'
import { encodeSpaceChange } from '../../../src/core/spaces/change-codec.ts'
import type { SpaceChange } from '../../../src/core/spaces/model.ts'
import { ALL, bytes, Kit, put, transact } from './state-kit.ts'

const captured = ({ state }: Kit): Uint8Array => Buffer.concat([...state.capture()])

function withKeys(...keys: string[]): Kit {
  const kit = new Kit()
  for (const key of keys) kit.do(transact(put(key, bytes(2, 7))))
  return kit
}

function changeSpace(kit: Kit, space: string, change: SpaceChange): Kit {
  kit.apply({ type: 'open-spaces' })
  kit.do({ type: 'space', bytes: encodeSpaceChange({ space, ticket: 0, change }) })
  return kit
}

function putInSpace(key: string, lease = 0n): SpaceChange {
  const success = [{ type: 'put', key, value: bytes(1, 9), lease }] as const
  return { type: 'transact', compare: [], success, failure: [] }
}

function imported(own: Kit, old: Kit) {
  const { state: parts, ...report } = importKeys({ own: captured(own), backup: captured(old) })
  const state = new PrimaryState()
  state.restore(Buffer.concat([...parts]))
  return { state, report }
}

it("imports user keys, keeps this network's records, and lists what is left out", () => {
  const old = withKeys('kv/a', 'placement/vms/db', 'config/places/nas', 'config/kubernetes')
  old.do(transact(put('nodes/old'), put('facts/old/1'), put('leases/vm'), put('members/old')))
  old.do(transact(put('kv/leader', bytes(0), old.grant())))
  old.apply({ type: 'restored', generation: 5 })
  const { state, report } = imported(withKeys('facts/new/1', 'nodes/new'), old)
  const { items } = state.range(ALL, { limit: Infinity })
  expect(items.map(({ key }) => key)).toEqual(['facts/new/1', 'kv/a', 'nodes/new'])
  expect(state.get('kv/a')).toEqual(old.state.get('kv/a'))
  expect(state.compactRevision).toBeGreaterThan(old.state.revision)
  expect([state.generation, state.spaces, [...state.leases()]]).toEqual([5, undefined, []])
  expect(report).toEqual({
    keyCount: 1,
    etcdKeyCount: 0,
    leftOut: [
      { what: 'VMs', count: 1, names: ['db'] },
      { what: 'witnesses', count: 1, names: ['nas'] },
      { what: 'network settings', count: 1, names: ['kubernetes'] },
      { what: 'nodes', count: 1, names: ['old'] },
      { what: 'keys with a lease', count: 1, names: ['leader'] },
    ],
  })
})

it("imports the keys of the etcd API, but not the old network's clients", () => {
  const old = changeSpace(new Kit(), 'etcd', { type: 'grant', lease: 3n, ttlSeconds: 9 })
  changeSpace(old, 'etcd', putInSpace('lock', 3n))
  changeSpace(old, 'etcd', putInSpace('config'))
  changeSpace(old, 'etcd-clients', putInSpace('old'))
  const { state, report } = imported(changeSpace(new Kit(), 'etcd-clients', putInSpace('new')), old)
  const itemsOf = (space: string): unknown[] => [
    ...(state.spaces?.get(space)?.items({ key: '', end: '' }) ?? []),
  ]
  expect(itemsOf('etcd')).toMatchObject([{ key: 'config', value: { 0: 9 }, modRevision: 3 }])
  expect(itemsOf('etcd-clients')).toMatchObject([{ key: 'new' }])
  expect(report).toMatchObject({
    etcdKeyCount: 1,
    leftOut: [{ names: ['etcd-clients'] }, { names: ['lock'] }],
  })
})

it('counts all records that are left out, and names the first few', () => {
  const count = LEFT_OUT_NAMES_MAX + 1
  const old = withKeys(...Array.from({ length: count }, (_, at) => `placement/volumes/${at}`))
  expect(imported(new Kit(), old).report.leftOut).toMatchObject([
    { what: 'volumes', count, names: { length: LEFT_OUT_NAMES_MAX } },
  ])
})

it('a network is in use as soon as it has a key, a VM or a volume', () => {
  const used = [
    withKeys('kv/a'),
    withKeys('placement/volumes/a'),
    changeSpace(new Kit(), 'etcd', putInSpace('a')),
  ]
  expect(used.map(captured).map(isUnused)).toEqual([false, false, false])
  expect(isUnused(captured(withKeys('nodes/a', 'facts/a/1', 'config/places/a')))).toBe(true)
})
