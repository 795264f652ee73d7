/** Helpers for running the channel compliance suite over real sockets. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { BulkChannel, BulkChannelProvider, NodeId } from '@mycelium/interface'
import type { BulkChannelSetup } from '@mycelium/interface/testing'
import type { Cable } from '../src/testing/cable.ts'
import type { JumpingClock } from '../src/testing/jumping-clock.ts'

export async function temporaryFolder(): Promise<string> {
  return await mkdtemp(join(tmpdir(), 'rhizomorph-'))
}

export async function removeFolder(folder: string): Promise<void> {
  await rm(folder, { recursive: true, force: true })
}

export const OPENER = 'opener' as NodeId
export const ACCEPTOR = 'acceptor' as NodeId
/** Small buffers, so that tests fill them quickly, and timeouts too long to expire in real time. */
export const TEST_INIT = {
  bufferBytesMax: 2 ** 20,
  messageBytesMax: 2 ** 18,
  graceMs: 1_000_000,
  silenceMs: 100_000,
  connectMs: 100_000,
  backoffMs: 1,
  backoffMsMax: 4,
} as const

async function until(channel: BulkChannel, state: BulkChannel['state']): Promise<void> {
  while (channel.state !== state) {
    await new Promise((resolve) => {
      setImmediate(resolve)
    })
  }
}

/** Builds the compliance suite's setup from two providers and the cable between them. */
export async function setupOver(wiring: {
  readonly opener: BulkChannelProvider
  readonly acceptor: BulkChannelProvider
  readonly cable: Cable
  readonly clock: JumpingClock
  readonly dispose: () => Promise<void>
}): Promise<BulkChannelSetup> {
  const { cable, clock } = wiring
  const accepted = wiring.acceptor.accept('test/')[Symbol.asyncIterator]()
  const [opener, next] = await Promise.all([
    wiring.opener.open(ACCEPTOR, 'test/channel'),
    accepted.next(),
  ])
  if (next.done === true) throw new Error('no channel was accepted')
  const acceptor = next.value
  const both = async (state: BulkChannel['state']): Promise<void> => {
    await Promise.all([until(opener, state), until(acceptor, state)])
  }
  return {
    opener,
    acceptor,
    suspend: async () => {
      cable.cut()
      await both('suspended')
    },
    resume: async () => {
      cable.mend()
      await both('open')
    },
    lose: async () => {
      cable.cut()
      await both('suspended')
      clock.jump(TEST_INIT.graceMs)
      await both('closed')
    },
    [Symbol.asyncDispose]: async () => {
      await cable.close()
      await wiring.dispose()
    },
  }
}
