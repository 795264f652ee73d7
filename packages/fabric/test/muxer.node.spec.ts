import type { ConnectionEncrypter, SecuredConnection } from '@libp2p/interface'
import { tls, type TLSComponents } from '@libp2p/tls'
import { expect, it } from 'vitest'
import { meshed, newFabric } from './kit/hosts.ts'

/** Wraps TLS to count the buffers that it is given. Each becomes a record and a packet. */
function countingTls(counted: { pieces: number }) {
  const count = (secured: SecuredConnection): SecuredConnection => {
    const { connection } = secured
    const send = connection.send.bind(connection)
    connection.send = (data) => {
      counted.pieces += data instanceof Uint8Array ? 1 : [...data].length
      return send(data)
    }
    return secured
  }
  return (components: TLSComponents): ConnectionEncrypter => {
    const inner = tls()(components)
    return {
      protocol: inner.protocol,
      secureInbound: async (...given) => count(await inner.secureInbound(...given)),
      secureOutbound: async (...given) => count(await inner.secureOutbound(...given)),
    }
  }
}

it('a short request and its response take two packets, even past the largest window', async () => {
  const counted = { pieces: 0 }
  const init = { connectionEncrypters: [countingTls(counted)] }
  await using ann = await newFabric(init)
  await using bob = await newFabric(init)
  await Promise.all([ann.start(), bob.start()])
  ann.learn(bob.nodeId, bob.addresses)
  await meshed([ann, bob])
  bob.transport('echo').handle(async (_, message) => message)
  const echo = ann.transport('echo')
  const requests = 1_500
  for (let number = 0; number < requests; number++) {
    const question = Buffer.alloc(16_000, number)
    expect(question.equals(await echo.request(bob.nodeId, question))).toBe(true)
  }
  // Unmodified yamux needs six per request. The margin covers window updates and connection setup.
  expect(counted.pieces).toBeLessThan(3 * requests)
})
