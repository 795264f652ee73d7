/** Delivers one message to one receiver. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import http from 'node:http'
import https from 'node:https'
import { text } from 'node:stream/consumers'
import { codeOf, UsageError } from '@mycelium/component'
import { connectPatiently } from '@mycelium/interface/net'
import { within } from '@mycelium/interface/system'
import { DELIVERY_MS_MAX } from '../../constants.ts'
import type { AlertMessage } from '../../core/alert-message.ts'
import type { Target } from './commands.ts'

/** By default, ntfy turns a message of 4,096 bytes into an attachment, or refuses it. */
const NTFY_BYTES_MAX = 4_000
/** Discord shows the field `content`, and refuses a message without it or with a longer one. */
const DISCORD_CHARS_MAX = 2_000
/** How much of a refusal is read, and how much of that is shown. */
const REFUSAL_CHARS_MAX = 4_096
const EXPLANATION_CHARS_MAX = 200
/** The priorities of ntfy, where 3 is the default and 5 the highest. */
const NTFY_PRIORITIES = { critical: '5', warning: '4', none: '3' } as const

/** The usual mistakes with TLS, by the codes and messages of Node and OpenSSL. */
const TLS_FAILURES: readonly (readonly [RegExp, string])[] = [
  [
    /self.signed|unable.to.(?:get|verify).*(?:cert|signature)/i,
    "its certificate is not trusted: put the path of its CA in the daemon's NODE_EXTRA_CA_CERTS",
  ],
  [/EPROTO\b|wrong version number/, 'that port does not begin with TLS: check the scheme and port'],
]

/**
 * Checks that the parts of a target fit its kind, and returns its host.
 * @throws {UsageError} with a message that never repeats the URL
 */
export function checkTarget({ kind, url, login, token, to, from }: Target): string {
  const scheme = kind === 'mail' ? 'smtp' : 'http'
  const { protocol, host = '', username, password, pathname } = URL.parse(url) ?? {}
  const refusals: readonly (readonly [unknown, string])[] = [
    [/\s/.test(url), 'the URL must be one line without spaces'],
    [
      host === '' || (protocol !== `${scheme}:` && protocol !== `${scheme}s:`),
      `the URL must begin with ${scheme}s:// or ${scheme}://, and name a host`,
    ],
    [username || password, 'the URL must not contain a login: give it with --login-file'],
    [login && token, 'give either --login-file or --token-file'],
    [kind === 'ntfy' && pathname === '/', 'the URL must end with the topic'],
    [kind === 'mail' && !to?.length, 'mail needs a recipient: give --to ADDRESS'],
    [kind === 'mail' && token, 'mail takes --login-file, not --token-file'],
    [kind !== 'mail' && (to ?? from), 'only mail takes --to and --from'],
  ]
  for (const [applies, why] of refusals) if (applies) throw new UsageError(why)
  return host
}

/** Resolves when the receiver has accepted the message. An error names no secret. */
export function deliver(
  target: Target,
  message: AlertMessage,
  stopped: AbortSignal,
): Promise<void> {
  const url = new URL(target.url)
  switch (target.kind) {
    case 'heartbeat':
      return sendHeartbeat(target, stopped)
    case 'webhook': {
      const content = message.text.slice(0, DISCORD_CHARS_MAX).toWellFormed()
      const body = JSON.stringify({ ...message, content })
      return send(target, { url, type: 'application/json', body }, stopped)
    }
    case 'ntfy': {
      // Unlike a header, the query can carry any text.
      url.searchParams.set('title', message.title)
      url.searchParams.set('priority', NTFY_PRIORITIES[message.severity])
      const body = Buffer.from(message.text).toString('utf8', 0, NTFY_BYTES_MAX)
      return send(target, { url, type: 'text/plain; charset=utf-8', body }, stopped)
    }
    case 'mail':
      return inTime(stopped, (signal) => sendByMailProcess(target, message, signal))
  }
}

export function sendHeartbeat(target: Target, stopped: AbortSignal): Promise<void> {
  return send(target, { url: new URL(target.url) }, stopped)
}

function inTime(stopped: AbortSignal, work: (signal: AbortSignal) => Promise<void>): Promise<void> {
  return within(DELIVERY_MS_MAX, stopped, (signal) =>
    work(signal).catch((error: unknown) => {
      stopped.throwIfAborted()
      if (signal.aborted) throw new Error(`it gave no answer in ${DELIVERY_MS_MAX / 1e3} s`)
      const [, cause] = TLS_FAILURES.find(([pattern]) => pattern.test(String(error))) ?? []
      throw cause === undefined ? error : new Error(cause)
    }),
  )
}

/** Sends one request. It follows no redirect, so that credentials go nowhere else. */
function send(
  target: Target,
  { url, type, body }: { readonly url: URL; readonly type?: string; readonly body?: string },
  stopped: AbortSignal,
): Promise<void> {
  const { login, token } = target
  const options = {
    method: body === undefined ? 'GET' : 'POST',
    headers: {
      'user-agent': 'mycelium',
      ...(type && { 'content-type': type }),
      ...(token && { authorization: `Bearer ${token}` }),
    },
    auth: login && `${login.user}:${login.password}`,
    agent: false,
  }
  const send = async (more: http.RequestOptions): Promise<void> => {
    const request = (url.protocol === 'https:' ? https : http).request(url, { ...options, ...more })
    const responded = new Promise<http.IncomingMessage>((resolve, reject) => {
      request.on('response', resolve)
      request.on('error', (cause) =>
        reject(new Error(`the connection failed (${codeOf(cause)})`, { cause })),
      )
      request.on('close', () => reject(new Error('it closed the connection')))
      request.end(body)
    })
    try {
      const response = await responded
      const { statusCode: status = 0 } = response
      if (status < 300) return
      const said = await explanationOf(response, target)
      const name = http.STATUS_CODES[status] ?? 'unknown'
      throw new Error(`it responded with ${status} (${name})${said && `: ${said}`}`)
    } finally {
      request.destroy()
    }
  }
  return inTime(stopped, (signal) => connectPatiently((socket) => send({ ...socket, signal })))
}

/** Returns the start of a refusal in JSON or plain text, without the secrets that it repeats. */
async function explanationOf(response: http.IncomingMessage, target: Target): Promise<string> {
  if (!/json|text\/plain/i.test(response.headers['content-type'] ?? '')) return ''
  let said = ''
  try {
    for await (const part of response.setEncoding('utf8') as AsyncIterable<string>)
      if ((said += part).length >= REFUSAL_CHARS_MAX) break
  } catch {
    // A response that breaks off may end in a part of a secret.
    return ''
  }
  return secretsOf(target)
    .reduce((rest, secret) => rest.replaceAll(secret, '***'), said.replaceAll('\\/', '/'))
    .replaceAll(/[\s\p{C}]+/gu, ' ')
    .trim()
    .slice(0, EXPLANATION_CHARS_MAX)
}

/** Returns the longest first. Any part of the URL may be a secret, except for very short ones. */
function secretsOf({ url, login, token }: Target): string[] {
  const { pathname, search, searchParams } = new URL(url)
  const parts = [...`${pathname}${search}`.split(/[/?&=]/), ...searchParams.values()]
  const basic = login && Buffer.from(`${login.user}:${login.password}`).toString('base64')
  return [...parts.filter(({ length }) => length > 3), token, login?.password, basic]
    .flatMap((secret) => secret || [])
    .sort((one, other) => other.length - one.length)
}

/** The mail library runs in a process of its own, because Node never frees loaded code. */
async function sendByMailProcess(
  target: Target,
  message: AlertMessage,
  signal: AbortSignal,
): Promise<void> {
  const args = [...process.execArgv, process.argv[1] ?? '', 'internal', 'send-mail']
  const options = { cwd: '/', signal, killSignal: 'SIGKILL' } as const
  const child = spawn(process.execPath, args, { ...options, stdio: ['pipe', 'pipe', 'ignore'] })
  // If the process ends before it has read its input, its exit code reports that.
  child.stdin.on('error', () => {}).end(JSON.stringify({ target, message }))
  const [said] = await Promise.all([text(child.stdout), once(child, 'exit')])
  if (child.exitCode !== 0) throw new Error(said.trim() || 'the mail process failed')
}
