/**
 * A benchmark's standby, in its own process as on a real host: an image beside a waiting QEMU.
 * {@link startStandby} starts it, and it ends when the channel to its parent closes.
 */
import { fork } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { writeSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import type { NodeId } from '@mycelium/interface'
import { createStandby, createBoottimeClock, type Region } from '@mycelium/ram'
import { createSystemRandom } from '@mycelium/identity'
import { createUnixChannels } from '@mycelium/rhizomorph'
import { ownCpuSeconds } from '@mycelium/test-support/cpu-time'
import { type GuestHost, type GuestInit, startGuest } from './guest.ts'

/** The configuration that the standby receives at its start. */
interface StandbyInit {
  readonly host: GuestHost
  readonly guest: GuestInit
  /** The directory for the channels' sockets. */
  readonly folder: string
  readonly id: NodeId
}

/** Data on a channel with this purpose is written sequentially into the memory image. */
export const BARE_PURPOSE = 'bench/bare'

type Question = 'cpu' | 'hash'

/** The standby's messages: first `ready`, then one response to each request. */
type Answer = 'ready' | { readonly cpuSeconds: number } | { readonly hash: string }

export interface BenchStandby extends AsyncDisposable {
  readonly id: NodeId
  /** Returns the process's user and system CPU time, excluding the idle waiting QEMU. */
  cpuSeconds(): Promise<number>
  /** See {@link hashOf}. */
  hash(): Promise<string>
}

/** Returns one hash over all page hashes of a region. */
export async function hashOf(region: Region): Promise<string> {
  return createHash('sha256')
    .update(await region.hashPages())
    .digest('hex')
}

export async function startStandby(init: StandbyInit): Promise<BenchStandby> {
  const child = fork(fileURLToPath(import.meta.url), { serialization: 'advanced' })
  const gone = once(child, 'exit').then(([code]): never => {
    throw new Error(`the standby of the benchmark ended with ${String(code)}`)
  })
  gone.catch(() => {})
  const answer = async (): Promise<Answer> => {
    const [message] = await Promise.race([once(child, 'message'), gone])
    return message as Answer
  }
  const ask = async (question: Question): Promise<Answer> => {
    const answered = answer()
    child.send(question)
    return await answered
  }
  const ready = answer()
  child.send(init)
  await ready
  return {
    id: init.id,
    cpuSeconds: async () => ((await ask('cpu')) as { cpuSeconds: number }).cpuSeconds,
    hash: async () => ((await ask('hash')) as { hash: string }).hash,
    async [Symbol.asyncDispose]() {
      child.disconnect()
      await gone.catch(() => {})
    },
  }
}

/** Runs the standby. This is called in the child process. */
async function serve({ host, guest, folder, id }: StandbyInit): Promise<void> {
  const tell = (answer: Answer): void => void process.send?.(answer)
  await using waiting = await startGuest(host, guest)
  const { region } = waiting
  const deps = { clock: createBoottimeClock(), random: createSystemRandom() }
  await using channels = createUnixChannels(deps, { local: id, folder })
  await using standby = createStandby({ region })
  await channels.start()
  process.on('message', (question: Question) => {
    if (question === 'cpu') tell({ cpuSeconds: ownCpuSeconds() })
    else void hashOf(region).then((hash) => tell({ hash }))
  })
  const disconnected = once(process, 'disconnect')
  tell('ready')
  const accepting = new AbortController()
  void disconnected.then(() => accepting.abort())
  try {
    for await (const channel of channels.accept('bench', { signal: accepting.signal })) {
      if (channel.purpose !== BARE_PURPOSE) await standby.attach(channel)
      else {
        let at = 0
        for await (const { bytes } of channel.receive()) {
          at += writeSync(region.fd, bytes, 0, bytes.length, at)
          channel.recycle(bytes)
        }
      }
    }
  } catch (error) {
    if (!accepting.signal.aborted) throw error
  }
}

if (process.send !== undefined && process.argv[1] === fileURLToPath(import.meta.url)) {
  const [init] = (await once(process, 'message')) as [StandbyInit]
  await serve(init)
}
