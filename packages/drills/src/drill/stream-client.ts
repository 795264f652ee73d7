import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout } from 'node:timers/promises'
import { WebSocket } from 'ws'
import { areNumbered } from './numbered-bytes.ts'
import { DOWNLOAD_BYTES } from './web-service.ts'

/** Between an answer in the session and the next question. */
const QUESTION_MS = 10
/** What must have come before the drill may break anything. */
const FLOWING_BYTES: number = DOWNLOAD_BYTES / 4

export interface StreamClientInit {
  readonly host: string
  readonly port: number
}

export interface StreamCommand {
  /** A request of its own. */
  readonly type: 'request'
}

export type StreamEvent =
  /** A part of the download has come, and the session answers. */
  | { readonly type: 'flowing' }
  | {
      readonly type: 'done'
      /** Of the download, each in its place. */
      readonly bytes: number
      /** Longest time without anything new. */
      readonly downloadGapMs: number
      readonly sessionGapMs: number
    }
  | { readonly type: 'answered'; readonly name: string; readonly ms: number }

/** The longest time between two moments. */
class Gap {
  #last = performance.now()
  ms = 0

  mark(): void {
    const now = performance.now()
    this.ms = Math.max(this.ms, now - this.#last)
    this.#last = now
  }
}

/**
 * A client of a service that `serveWeb` runs: downloads, and keeps a WebSocket session beside it.
 * Rejects when one of them breaks, or a byte of the download is another one.
 */
export async function useStreams(
  { host, port }: StreamClientInit,
  tell: (event: StreamEvent) => void,
): Promise<void> {
  const socket = new WebSocket(`ws://${host}:${port}`)
  await once(socket, 'open')
  const download = new Gap()
  const session = new Gap()
  let answers = 0
  let bytes = 0
  let isFlowing = false
  const broken = Promise.withResolvers<never>()
  socket.once('close', (code) => broken.reject(new Error(`the session ended with ${code}`)))
  const talk = async (): Promise<void> => {
    while (bytes < DOWNLOAD_BYTES) {
      socket.send(`${++answers}`)
      const [data] = (await once(socket, 'message')) as [Buffer]
      if (data.toString() !== `${answers}`) throw new Error('the session answers something else')
      session.mark()
      await setTimeout(QUESTION_MS)
    }
  }
  const load = async (): Promise<void> => {
    for await (const chunk of await ask({ host, port }, '/download')) {
      const part = chunk as Buffer
      if (!areNumbered(part, bytes)) throw new Error(`the download is wrong behind ${bytes}`)
      bytes += part.byteLength
      download.mark()
      if (isFlowing || bytes < FLOWING_BYTES || answers < 2) continue
      isFlowing = true
      tell({ type: 'flowing' })
    }
    if (bytes !== DOWNLOAD_BYTES) throw new Error(`only ${bytes} bytes of the download came`)
  }
  await Promise.race([Promise.all([talk(), load()]), broken.promise])
  socket.removeAllListeners('close')
  socket.close()
  tell({ type: 'done', bytes, downloadGapMs: download.ms, sessionGapMs: session.ms })
}

/** A request over a connection of its own: who answers, and after how long. */
export async function request(at: StreamClientInit): Promise<StreamEvent> {
  const startMs = performance.now()
  const answer = await ask(at, '/')
  const name = await text(answer)
  if (answer.statusCode !== 200) throw new Error(`the answer is ${answer.statusCode}: ${name}`)
  return { type: 'answered', name, ms: performance.now() - startMs }
}

async function ask(at: StreamClientInit, path: string): Promise<IncomingMessage> {
  return await new Promise((resolve, reject) => {
    get({ ...at, path, agent: false }, resolve).once('error', reject)
  })
}
