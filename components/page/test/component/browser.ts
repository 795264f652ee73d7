/** Sends the requests of the page, as its script in a browser does. */
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { createInterface } from 'node:readline'
import { json } from 'node:stream/consumers'
import type { CommandLine } from '../../src/wire.ts'

export interface Browser {
  readonly url: string
  /** Without it, any certificate is accepted, as by a person at the first visit. */
  readonly ca?: string
  /** The name for which the certificate must be valid. @default the address of the URL */
  readonly servername?: string
  readonly origin?: string
  readonly secret?: string
}

export async function send(
  browser: Browser,
  path: string,
  body?: object,
): Promise<IncomingMessage> {
  const { url, ca, servername, origin = url, secret } = browser
  const asked = request(url + path, {
    method: body ? 'POST' : 'GET',
    headers: { origin, ...(secret && { authorization: `Bearer ${secret}` }) },
    agent: false,
    rejectUnauthorized: ca !== undefined,
    ...(ca && { ca }),
    ...(servername && { servername }),
  })
  const [response] = (await once(asked.end(JSON.stringify(body)), 'response')) as [IncomingMessage]
  return response
}

async function accepted(browser: Browser, path: string, body: object): Promise<IncomingMessage> {
  const response = await send(browser, path, body)
  if (response.statusCode === 200) return response
  throw new Error(`${response.statusCode}: ${JSON.stringify(await json(response))}`)
}

/** Rejects with the status and the body of a refusal. */
export async function post(browser: Browser, path: string, body: object = {}): Promise<object> {
  return (await json(await accepted(browser, path, body))) as object
}

/** Starts a command. `next` resolves to its next line that is no heartbeat. */
export async function start(browser: Browser, name: string, input: object = {}) {
  const response = await accepted(browser, `/commands/${name}`, input)
  const lines = createInterface({ input: response })[Symbol.asyncIterator]()
  const next = async (): Promise<CommandLine> => {
    const line = (await lines.next()).value as string
    return line === '' ? await next() : (JSON.parse(line) as CommandLine)
  }
  const { stream } = (await next()) as { stream: string }
  return { next, path: `/streams/${stream}`, close: () => void response.destroy() }
}

/** Resolves to the result of a command, or rejects with its error. */
export async function call(browser: Browser, name: string, input: object = {}): Promise<unknown> {
  const last = await (await start(browser, name, input)).next()
  if ('result' in last) return last.result
  throw new Error(JSON.stringify(last))
}
