/** A web client that opens a new connection for each page. */
import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout } from 'node:timers/promises'
import type { WriterInit } from '../key-writer.ts'

/** The connect timeout. The kernel's own backoff would otherwise count as part of the outage. */
const CONNECT_MS_MAX = 1_000
/** The response timeout, since the guest may fail right after accepting the connection. */
const ANSWER_MS_MAX = 15_000
const RETRY_MS = 100

export interface PageEvent {
  readonly type: 'page'
  readonly body: string
}

/** Retries until the server returns a page. */
export async function readPage(address: WriterInit, signal: AbortSignal): Promise<PageEvent> {
  for (;;) {
    const socket = connect({ ...address, signal: AbortSignal.timeout(ANSWER_MS_MAX) })
    try {
      await once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_MS_MAX) })
      const asking = get({ ...address, createConnection: () => socket }).on('error', () => {})
      const [answer] = (await once(asking, 'response')) as [IncomingMessage]
      return { type: 'page', body: await text(answer) }
    } catch {
      await setTimeout(RETRY_MS, undefined, { signal })
    } finally {
      socket.on('error', () => {}).destroy()
    }
  }
}
