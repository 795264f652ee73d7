import { createTestNetwork } from '@mycelium/component/testing'
import { expect, it } from 'vitest'
import { decodeHandover, encodeHandover, type Handover } from '../../src/component/handover.ts'

const HANDOVER: Handover = {
  access: {
    url: 'davs://nas/backups',
    passphrase: 'made-up passphrase',
    login: { user: 'me', password: 'made-up password' },
  },
  networkId: 'id',
  members: ['one'],
  pending: [{ key: 'volume.data' }],
}

it('holds the passphrase and the login only sealed for the restored node', async () => {
  await using network = await createTestNetwork({}, { components: [] })
  const node = network.nodes[0]!
  const { seed } = await node.contextWith([])
  const text = encodeHandover(HANDOVER, node.id)
  expect(text).not.toContain('made-up')
  expect(decodeHandover(Buffer.from(text), seed)).toEqual(HANDOVER)
  expect(() => decodeHandover(Buffer.from(text), new Uint8Array(32))).toThrow('another node')
})

it('opens the file of an earlier version', () => {
  const bytes = Buffer.from(JSON.stringify(HANDOVER))
  expect(decodeHandover(bytes, new Uint8Array(32))).toEqual(HANDOVER)
})
