import { connect, type Socket } from 'node:net'
import { createSystemClock } from '@mycelium/interface/system'
import { describe, expect, it } from 'vitest'
import { createDialingChannels, INVITEE, LISTENER } from '../src/channels.ts'
import {
  acceptInvitation,
  createBridgeKey,
  createInvitation,
  fingerprintOfKey,
} from '../src/index.ts'
import { decodeToken } from '../src/token.ts'
import { PURPOSES } from '../src/wire.ts'
import { addressOf, ANY_PORT, startBridge, startService, until } from './bridge-kit.ts'

/** Starts an inviting side behind a forwarded port, which is known before the token is made. */
async function invite(init: { expiresAt?: number; store?: () => Promise<void> } = {}) {
  const key = createBridgeKey()
  const router = await startService((near) => {
    const far = connect(addressOf(inviter)).on('error', () => near.destroy())
    near
      .on('close', () => far.destroy())
      .pipe(far)
      .pipe(near)
  })
  const { expiresAt = Date.now() + 3_600_000 } = init
  const { token, invitation } = createInvitation({ key, addresses: [router.address], expiresAt })
  const stored: string[] = []
  const onPaired = async (fingerprint: string): Promise<void> => {
    await init.store?.()
    stored.push(fingerprint)
  }
  const inviter = await startBridge({ key, listen: ANY_PORT, invitation, onPaired })
  return { inviter, token, stored, router }
}

const notAccepted = (text: string) => ({
  code: 'ERR_BRIDGE_INVITATION',
  message: expect.stringContaining(text) as string,
})

describe('a token', () => {
  it('pairs the two sides once, and may be repeated only with the same key', async () => {
    const { inviter, token, stored } = await invite()
    expect(inviter.state).toBe('invited')
    const key = createBridgeKey()
    const accepted = await acceptInvitation({ token, key })
    expect(await acceptInvitation({ token, key })).toEqual(accepted)
    await expect(acceptInvitation({ token, key: createBridgeKey() })).rejects.toMatchObject(
      notAccepted('already used'),
    )
    expect(stored).toEqual([fingerprintOfKey(key)])
    const dialer = await startBridge({ key, dial: accepted.addresses, peer: accepted.fingerprint })
    await until(() => dialer.state === 'connected' && inviter.state === 'connected')
  })

  it('pairs exactly one of several users at the same time', async () => {
    const { token, stored } = await invite()
    const keys = [createBridgeKey(), createBridgeKey(), createBridgeKey()]
    const results = await Promise.allSettled(keys.map((key) => acceptInvitation({ token, key })))
    const winners = keys.filter((_, index) => results[index]?.status === 'fulfilled')
    expect(stored).toHaveLength(1)
    expect(winners.map(fingerprintOfKey)).toEqual(stored)
  })

  it('stays valid if the inviter cannot store the pairing', async () => {
    let isFull = true
    const store = async (): Promise<void> => {
      if (isFull) throw new Error('the disk is full')
    }
    const { inviter, token } = await invite({ store })
    const use = () => acceptInvitation({ token, key: createBridgeKey() })
    await expect(use()).rejects.toMatchObject(notAccepted('could not store'))
    expect(inviter.state).toBe('invited')
    isFull = false
    await use()
    expect(inviter.state).toBe('connecting')
  })

  it('works again after the reply was lost', async () => {
    const store = async (): Promise<void> => {
      for (const socket of invited.router.sockets) socket.destroy()
    }
    const invited = await invite({ store })
    const key = createBridgeKey()
    // The channel of the temporary key cannot reconnect, so the call is given up and repeated.
    const giveUp = new AbortController()
    const first = acceptInvitation({ token: invited.token, key }, giveUp)
    await until(() => invited.stored.length > 0)
    giveUp.abort(new Error('given up'))
    await expect(first).rejects.toThrow('given up')
    await acceptInvitation({ token: invited.token, key })
    expect(invited.stored).toEqual([fingerprintOfKey(key)])
  })

  it('is refused after its expiry', async () => {
    const { token, stored } = await invite({ expiresAt: Date.now() - 1 })
    await expect(acceptInvitation({ token, key: createBridgeKey() })).rejects.toMatchObject(
      notAccepted('expired'),
    )
    expect(stored).toEqual([])
  })

  it('names the address at which nothing answers', async () => {
    const { token, router } = await invite()
    router.server.close()
    await expect(acceptInvitation({ token, key: createBridgeKey() })).rejects.toMatchObject({
      code: 'ERR_BRIDGE_UNREACHABLE',
      message: expect.stringContaining(`127.0.0.1:${router.address.port}`) as string,
    })
  })

  it('is not reported as used when the inviting side is silent', async () => {
    const { token, router } = await invite()
    const forward = router.server.listeners('connection')[0] as () => void
    const silent = (socket: Socket): void => void socket.on('error', () => {}).end()
    router.server.off('connection', forward).on('connection', silent)
    const use = () => acceptInvitation({ token, key: createBridgeKey() })
    await expect(use()).rejects.toMatchObject({ code: 'ERR_BRIDGE_UNREACHABLE' })
    router.server.off('connection', silent).on('connection', forward)
    await use()
  })

  it('is reported as replaced when its address has another key', async () => {
    const { router } = await invite()
    const init = { key: createBridgeKey(), addresses: [router.address] }
    const { token } = createInvitation({ ...init, expiresAt: Date.now() + 3_600_000 })
    await expect(acceptInvitation({ token, key: createBridgeKey() })).rejects.toMatchObject(
      notAccepted('replaced'),
    )
  })

  it('gives its holder nothing but the pairing', async () => {
    const { inviter, token, stored } = await invite()
    inviter.setExports([{ name: 'secret', isHealthy: true }])
    const { temporaryKey: key, contents } = decodeToken(token)
    const init = { local: INVITEE, key, peer: contents.fingerprint, addresses: contents.addresses }
    const channels = createDialingChannels(createSystemClock(), init)
    const firstMessage = async (purpose: string, request?: string) => {
      const channel = await channels.open(LISTENER, purpose)
      if (request !== undefined) await channel.send(Buffer.from(request))
      return await channel.receive().next()
    }
    const aborted = { code: 'ERR_BULK_ABORTED' }
    await expect(firstMessage(PURPOSES.toListener)).rejects.toMatchObject(aborted)
    await expect(firstMessage(PURPOSES.toDialer)).rejects.toMatchObject(aborted)
    await expect(firstMessage(PURPOSES.pair, 'no fingerprint')).rejects.toMatchObject(aborted)
    await channels.stop()
    await expect(acceptInvitation({ token, key })).rejects.toMatchObject(notAccepted(''))
    expect(stored).toEqual([])
  })
})
