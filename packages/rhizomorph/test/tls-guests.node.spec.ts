import type { NodeId } from '@mycelium/interface'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createNodeCertificate, createTlsChannels, type LinkedChannel } from '../src/index.ts'

const HOST = 'host' as NodeId

async function scene() {
  const served: LinkedChannel[] = []
  const [own, friend] = [createNodeCertificate('host'), createNodeCertificate('friend')]
  const host = createTlsChannels(
    {},
    {
      ...own,
      local: HOST,
      listen: { host: '127.0.0.1', port: 0 },
      peers: [{ node: 'friend' as NodeId, fingerprint: friend.fingerprint }],
      guests: {
        identify: ({ subject }) => (subject === 'CN=stranger' ? undefined : subject.slice(3)),
        purpose: 'visit',
        serve: (channel) => void served.push(channel),
        sessionsMax: 3,
        connectionsOfOneMax: 2,
      },
    },
  )
  onTestFinished(() => host.stop())
  await host.start()
  const paths = [host.address ?? { host: '', port: 0 }]
  const open = async (name: string, { local = name, purpose = 'visit', isHost = true } = {}) => {
    const key = name === 'friend' ? friend : createNodeCertificate(name)
    const peers = [{ node: HOST, verify: () => isHost, paths }]
    const channels = createTlsChannels({}, { ...key, local: local as NodeId, peers })
    onTestFinished(() => channels.stop())
    await channels.start()
    return await channels.open(HOST, purpose)
  }
  return { host, served, open }
}

it('admits a guest only under its name and for the purpose, by both ends', async () => {
  const { served, open } = await scene()
  await expect(open('stranger')).rejects.toMatchObject({ code: 'ERR_BULK_UNREACHABLE' })
  await expect(open('ann', { local: 'friend' })).rejects.toThrow(/not-allowed/)
  await expect(open('ann', { purpose: 'other' })).rejects.toThrow(/no-listener/)
  await expect(open('ann', { isHost: false })).rejects.toMatchObject({
    cause: { name: 'PeerKeyError' },
  })
  await open('ann', { local: 'ann-1' })
  expect(served.map(({ remote }) => remote)).toEqual(['ann-1'])
})

it('bounds the connections of one guest and of all, and keeps room for peers', async () => {
  const { host, open } = await scene()
  const first = await open('ann')
  await open('ann')
  await expect(open('ann')).rejects.toThrow(/queue-full/)
  await open('bob')
  await expect(open('cyd')).rejects.toThrow(/queue-full/)
  const accepted = host.accept('visit')[Symbol.asyncIterator]().next()
  await open('friend')
  expect((await accepted).value).toMatchObject({ remote: 'friend' })
  first.abort(new Error('it leaves'))
  await vi.waitFor(() => open('ann'), 30_000)
})
