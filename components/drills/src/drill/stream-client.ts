import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout } from 'node:timers/promises'
import { WebSocket } from 'ws'
import { areNumbered } from './numbered-bytes.ts'
import { DOWNLOAD_BYTES } from './web-service.ts'

/** The delay between a WebSocket response and the next request. */
const REQUEST_PAUSE_MS = 10
/** How much must be downloaded before the drill injects faults. */
const FLOWING_BYTES: number = DOWNLOAD_BYTES / 4

export interface StreamClientInit {
  readonly host: string
  readonly port: number
}

export interface StreamCommand {
  /** Makes one separate HTTP request. */
  readonly type: 'request'
}

export type StreamEvent =
  /** Part of the download has arrived, and the WebSocket responds. */
  | { readonly type: 'flowing' }
  | {
      readonly type: 'done'
      /** The number of bytes downloaded and verified. */
      readonly bytes: number
      /** The longest stalls of the download and of the WebSocket. */
      readonly downloadGapMs: number
      readonly sessionGapMs: number
    }
  | { readonly type: 'answered'; readonly name: string; readonly ms: number }

/** Tracks the longest time between two marks. */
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
 * Downloads from a `serveWeb` service while keeping a WebSocket session. Rejects if either breaks,
 * or if a downloaded byte is wrong.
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
      await setTimeout(REQUEST_PAUSE_MS)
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

/** Makes a request over a new connection, and reports which instance responded and how fast. */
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
