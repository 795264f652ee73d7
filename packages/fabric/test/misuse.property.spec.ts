/** Calls a fabric with wrong types, twice, and after stopping. */
import { generateKeyPair } from '@libp2p/crypto/keys'
import { ABORTABLE, checkMisuse } from '@mycelium/test-support/misuse'
import { test } from 'vitest'
import * as library from '../src/index.ts'

const init = { privateKey: await generateKeyPair('Ed25519'), listen: ['/ip4/127.0.0.1/tcp/0'] }
const other = library.createFabric({}, { privateKey: await generateKeyPair('Ed25519') }).nodeId

test('the factory', async () => {
  const more = { nodeType: 'hypha', heartbeatMs: 1_000, peers: [{ peer: other, addresses: [] }] }
  const createFabric = { args: [{}, { ...init, ...more }], accepts: ['1.peers.0.peer'] }
  const relay = { privateKey: init.privateKey.raw, listen: init.listen, mayReserve: () => false }
  const calls = { createFabric, startOutsideRelay: [relay] }
  await checkMisuse({ target: library, calls, isPartial: true })
})

test('a fabric', async () => {
  let count = 0
  await checkMisuse({
    target: library.createFabric({}, init),
    isPartial: true,
    calls: {
      start: [ABORTABLE],
      transport: { args: () => [`name${count++}`, { versions: ['1.0'], queueMax: 8 }] },
      learn: [other, []],
      forget: [other],
      drop: { args: [other, 'a reason'], accepts: ['1'] },
    },
  })
})
