import type { KeyRange, Mutation, NodeId } from '@mycelium/interface'
import { beforeEach, describe, expect, it } from 'vitest'
import { createWritePolicy, signRecord } from '../../src/index.ts'
import { factKey } from '../../src/records/write-policy.ts'
import { crypto, factOf, networkOf, signingNode, type SigningNode } from '../signers.ts'

const [OWNER, OTHER, AUTHORITY] = [signingNode(1), signingNode(2), signingNode(3)]
const NETWORK = networkOf(9)
const authorities = new Set<NodeId>()
const policy = createWritePolicy({
  crypto,
  network: NETWORK,
  isAuthority: (node) => authorities.has(node),
  mayKeep: (node) => node === OWNER.id,
})

beforeEach(() => {
  authorities.clear()
  authorities.add(AUTHORITY.id)
})

function recordOf({ signer }: SigningNode, key: string, network = NETWORK): Uint8Array {
  return signRecord(signer, { network, key }, { at: 1, content: Uint8Array.of(1) })
}

function refusal({ id }: SigningNode, ...success: Mutation[]): string | undefined {
  return policy.refusal(id, { type: 'transact', transaction: { compare: [], success } })
}

function putRefusal(from: SigningNode, key: string, value: Uint8Array): string | undefined {
  return refusal(from, { type: 'put', key, value })
}

function deleteRefusal(from: SigningNode, range: KeyRange): string | undefined {
  return refusal(from, { type: 'delete', range })
}

const NOBODYS = [
  'leases/n',
  'members/n',
  'primary/leases',
  'kv',
  'nodes',
  'x/y',
  '',
  'KV/a',
  '/kv/',
]
const OWNED = [`nodes/${OWNER.id}`, `services/web/${OWNER.id}/one`]
const CENTRAL = ['config/a', 'placement/vm/one']

describe('a put', () => {
  it('under kv/ is allowed for every member, with any value', () => {
    for (const from of [OWNER, OTHER, AUTHORITY]) {
      expect(putRefusal(from, 'kv/a', Uint8Array.of(1, 2))).toBeUndefined()
    }
  })

  it.each(NOBODYS)('at %j is refused, even for an authority with a valid record', (key) => {
    for (const from of [OWNER, AUTHORITY]) {
      expect(putRefusal(from, key, recordOf(from, key))).toBe(`no client may write ${key}`)
    }
  })

  it.each(OWNED)('at %s is allowed only for its node, with its signature', (key) => {
    expect(putRefusal(OWNER, key, recordOf(OWNER, key))).toBeUndefined()
    for (const from of [OTHER, AUTHORITY]) {
      const reason = `${key} belongs to another node`
      expect(putRefusal(from, key, recordOf(from, key))).toBe(reason)
      // No other node may replay a record that the owner has signed.
      expect(putRefusal(from, key, recordOf(OWNER, key))).toBe(reason)
    }
    expect(putRefusal(OWNER, key, recordOf(OTHER, key))).toBe(`${key}: signed by another node`)
  })

  it.each(CENTRAL)('at %s is allowed only for authorities, with their own signature', (key) => {
    expect(putRefusal(AUTHORITY, key, recordOf(AUTHORITY, key))).toBeUndefined()
    expect(putRefusal(OWNER, key, recordOf(OWNER, key))).toBe(`only authorities write ${key}`)
    expect(putRefusal(OWNER, key, recordOf(AUTHORITY, key))).toMatch(/only authorities/)
    expect(putRefusal(AUTHORITY, key, recordOf(OWNER, key))).toBe(`${key}: signed by another node`)
    authorities.add(OWNER.id)
    expect(putRefusal(OWNER, key, recordOf(OWNER, key))).toBeUndefined()
  })

  it('of a record for another key or network, or of an invalid record, is refused', () => {
    for (const [from, key] of [
      [OWNER, OWNED[0]],
      [OWNER, OWNED[1]],
      [AUTHORITY, CENTRAL[0]],
    ] as const) {
      if (key === undefined) throw new Error('no key')
      expect(putRefusal(from, key, recordOf(from, `${key}x`))).toMatch(/signed for another key/)
      expect(putRefusal(from, key, recordOf(from, key, networkOf(8)))).toMatch(/another network/)
      expect(putRefusal(from, key, Uint8Array.of(1))).toMatch(/is not valid/)
      const changed = recordOf(from, key)
      const last = changed.length - 1
      changed[last] = (changed[last] as number) ^ 1
      expect(putRefusal(from, key, changed)).toMatch(/not signed/)
    }
  })

  it("below or beside a node's own key is refused", () => {
    const keys = [
      `nodes/${OWNER.id}/more`,
      `nodes//${OWNER.id}`,
      `services/web/${OWNER.id}`,
      `services/web/${OWNER.id}/one/more`,
      `services/${OWNER.id}`,
    ]
    for (const key of keys) {
      expect(putRefusal(OWNER, key, recordOf(OWNER, key))).toBe(`${key} belongs to another node`)
    }
  })
})

describe('a put of a fact', () => {
  const key = factKey(OWNER.id, 4)
  const fact = factOf(OWNER, { network: NETWORK, number: 4 })

  it('is allowed for every member, at the key for its issuer and number', () => {
    expect(key).toBe(`facts/${OWNER.id}/4`)
    for (const from of [OWNER, OTHER, AUTHORITY]) {
      expect(putRefusal(from, key, fact)).toBeUndefined()
    }
    for (const other of [factKey(OWNER.id, 5), factKey(OTHER.id, 4), `${key}/`, `${key}4`]) {
      expect(putRefusal(OWNER, other, fact)).toBe(`${other}: the fact belongs at another key`)
    }
  })

  it('of another network, unsigned or unreadable is refused', () => {
    const foreign = factOf(OWNER, { network: networkOf(8), number: 4 })
    expect(putRefusal(OWNER, key, foreign)).toBe(`${key}: a fact of another network`)
    const unsigned = { publicKey: OWNER.signer.publicKey, sign: () => new Uint8Array(64) }
    const forged = factOf(OWNER, { network: NETWORK, number: 4, signers: [unsigned] })
    expect(putRefusal(OWNER, key, forged)).toBe(`${key}: not signed`)
    for (let end = 0; end < fact.length; end += 7) {
      expect(putRefusal(OWNER, key, fact.subarray(0, end))).toMatch(new RegExp(`^${key}: `))
    }
    expect(putRefusal(AUTHORITY, key, recordOf(AUTHORITY, key))).toMatch(/^facts/)
  })

  it('that its issuer has not signed is refused', () => {
    const borrowed = factOf(OWNER, { network: NETWORK, number: 4, signers: [OTHER.signer] })
    expect(putRefusal(OTHER, key, borrowed)).toBe(`${key}: not signed by its issuer`)
    // Some facts need more signatures than that of their issuer.
    const both = factOf(OWNER, {
      ...{ network: NETWORK, number: 4 },
      signers: [OTHER.signer, OWNER.signer],
    })
    expect(putRefusal(OTHER, key, both)).toBeUndefined()
  })
})

describe('a delete', () => {
  it('within kv/ is allowed for every member', () => {
    for (const range of [{ key: 'kv/a' }, { prefix: 'kv/' }, { start: 'kv/a', end: 'kv/b' }]) {
      expect(deleteRefusal(OTHER, range)).toBeUndefined()
    }
  })

  it("of a node's own record is allowed for that node, by exact key only", () => {
    for (const key of OWNED) {
      expect(deleteRefusal(OWNER, { key })).toBeUndefined()
      expect(deleteRefusal(OTHER, { key })).toMatch(/only authorities/)
      expect(deleteRefusal(OWNER, { prefix: key })).toMatch(/only authorities/)
      expect(deleteRefusal(OWNER, { start: key, end: `${key}\0` })).toMatch(/only authorities/)
    }
  })

  it('of records and settings is allowed for authorities', () => {
    for (const key of [...OWNED, ...CENTRAL]) {
      const [first = ''] = key.split('/')
      const ranges = [{ key }, { prefix: `${first}/` }, { start: `${first}/`, end: `${first}/z` }]
      for (const range of ranges) expect(deleteRefusal(AUTHORITY, range)).toBeUndefined()
      if (CENTRAL.includes(key)) {
        for (const range of ranges) expect(deleteRefusal(OWNER, range)).toMatch(/only auth/)
      }
    }
  })

  it('that spans key prefixes or hits a protected one is always refused', () => {
    const ranges: KeyRange[] = [
      { prefix: '' },
      { prefix: 'kv' },
      { prefix: 'nodes' },
      { start: '', end: 'kv/z' },
      { start: 'kv/', end: 'kv0' },
      { start: 'config/', end: 'placement/z' },
      { key: 'leases/n' },
      { prefix: 'members/' },
      { key: factKey(OWNER.id, 1) },
      { prefix: 'facts/' },
    ]
    for (const range of ranges)
      expect(deleteRefusal(AUTHORITY, range)).toBe('no client may delete these keys')
  })
})

it('key spaces are changed only by nodes that may be replicas', () => {
  const change = { type: 'space', bytes: Uint8Array.of() } as const
  expect(policy.refusal(OWNER.id, change)).toBeUndefined()
  expect(policy.refusal(AUTHORITY.id, change)).toMatch(/only nodes that may be replicas/)
})

describe('a transaction', () => {
  const good: Mutation = { type: 'put', key: 'kv/a', value: Uint8Array.of() }
  const bad: Mutation = { type: 'put', key: 'leases/a', value: Uint8Array.of() }

  it('is refused if any mutation in either branch is refused', () => {
    expect(refusal(OWNER, good, good)).toBeUndefined()
    expect(refusal(OWNER, good, bad)).toBe('no client may write leases/a')
    const transaction = { compare: [], success: [good], failure: [good, bad] }
    expect(policy.refusal(OWNER.id, { type: 'transact', transaction })).toMatch(/leases/)
  })

  it('may compare any key', () => {
    const compare = [{ key: 'leases/a', modRevision: 0n }]
    const transaction = { compare, success: [good] }
    expect(policy.refusal(OWNER.id, { type: 'transact', transaction })).toBeUndefined()
  })

  it('on leases is passed to the state machine, which knows their owners', () => {
    expect(policy.refusal(OWNER.id, { type: 'grant', ttlMs: 1_000 })).toBeUndefined()
    expect(policy.refusal(OWNER.id, { type: 'revoke', leaseId: 1n })).toBeUndefined()
  })
})

describe('a membership change', () => {
  it('is allowed for the node itself and for authorities', () => {
    const change = { type: 'demote', node: OWNER.id } as const
    expect(policy.membersRefusal(OWNER.id, change)).toBeUndefined()
    expect(policy.membersRefusal(AUTHORITY.id, change)).toBeUndefined()
    expect(policy.membersRefusal(OTHER.id, change)).toBe('only authorities change members')
  })
})

describe('being a replica', () => {
  it('is allowed for nodes whose certificates permit it', () => {
    expect([OWNER, OTHER].map(({ id }) => policy.mayKeep?.(id))).toEqual([true, false])
  })
})
