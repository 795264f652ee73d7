/** Routes the requests of the page. Only static files and logins need no key. */
import type { Socket } from 'node:net'
import { codeOf } from '@mycelium/component'
import { advisedOf } from '@mycelium/interface/errors'
import type { Context } from '../context.ts'
import { Assets } from './assets.ts'
import { CommandStreams } from './command-streams.ts'
import { type ConnectionInit, serveConnection } from './connection.ts'
import { type Exchange, sendJson } from './exchange.ts'
import { logIn } from './login.ts'

const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  // The terminal writes style sheets. A style can load nothing from another host.
  "style-src 'self' 'unsafe-inline'",
  "img-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
]
const HEADERS = {
  'cache-control': 'no-store',
  'content-security-policy': POLICY.join('; '),
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'same-origin',
  'x-content-type-options': 'nosniff',
}
const STATUSES: Readonly<Record<string, number>> = {
  ERR_NODE_USAGE: 400,
  ERR_NODE_FORBIDDEN: 401,
  ERR_NODE_CONFLICT: 409,
}

export class Site {
  readonly #context: Context
  readonly #assets = new Assets()
  readonly #streams: CommandStreams

  constructor(context: Context) {
    this.#context = context
    this.#streams = new CommandStreams(context)
  }

  serve(socket: Socket, init: ConnectionInit): void {
    serveConnection(socket, init, (exchange) => {
      this.#route(exchange)
        .catch((thrown: unknown) => {
          const error = { code: codeOf(thrown), ...advisedOf(thrown) }
          sendJson(exchange, STATUSES[error.code] ?? 503, { error })
        })
        .catch(() => exchange.response.destroy()) // the response had begun
        .finally(() => exchange.request.resume()) // discards the body of a refused request
    })
  }

  async #route(exchange: Exchange): Promise<void> {
    const { request, response, address } = exchange
    const { access } = this.#context
    const { method, headers } = request
    const [path = '', query] = request.url.split('?')
    for (const [name, value] of Object.entries(HEADERS)) response.setHeader(name, value)
    if (method === 'GET' || method === 'HEAD') {
      if (path !== '/ca.crt') return this.#assets.serve(exchange, path)
      response.writeHead(200, { 'content-type': 'application/x-x509-ca-cert' })
      return void response.end(access.authority.certificate ?? '')
    }
    // Browsers name the origin of every POST.
    if (
      method !== 'POST' ||
      headers.origin !== `https://${headers[':authority'] ?? headers.host}`
    ) {
      const message = 'the page takes requests only from its own origin'
      return sendJson(exchange, 403, { error: { code: 'ERR_NODE_FORBIDDEN', message } })
    }
    const [, group, name = ''] = path.split('/')
    if (group === 'login')
      return sendJson(exchange, 200, await logIn(this.#context, exchange, name))
    if (group === 'streams') return await this.#streams.pass(exchange, name)
    if (group !== 'commands') return void response.writeHead(404).end()
    const caller = await access.authenticate(headers, address)
    exchange.recognize()
    await this.#streams.run(exchange, { caller, name, isDetached: query === 'detached' })
  }
}
