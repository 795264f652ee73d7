/** Servers on the loopback interface that receive alerts and traces. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { SMTPServer } from 'smtp-server'

export async function startWebReceiver() {
  const got: { url: URL; authorization: string | undefined; body: string }[] = []
  /** The status with which a path responds instead of 200. */
  const refusals = new Map<string, number>()
  const server = createServer((request, response) => {
    const url = new URL(request.url ?? '', base)
    void text(request).then(
      (body) => {
        const status = refusals.get(url.pathname) ?? 200
        if (status === 200) got.push({ url, authorization: request.headers.authorization, body })
        response.writeHead(status, { location: '/elsewhere' }).end()
      },
      () => {},
    )
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const base = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  return {
    base,
    refusals,
    at: (path: string) => got.filter(({ url }) => url.pathname === path),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  }
}

/** Starts a mail server without TLS, which would take a password all the same. */
export async function startMailReceiver() {
  const mails: string[] = []
  const logins: unknown[] = []
  const smtp = new SMTPServer({
    disabledCommands: ['STARTTLS'],
    disableReverseLookup: true,
    authOptional: true,
    allowInsecureAuth: true,
    onAuth: (login, _, done) => done(null, { user: logins.push(login) }),
    onData: (stream, _, done) =>
      void text(stream).then((mail) => {
        mails.push(mail)
        done()
      }),
  })
  const server = smtp.on('error', () => {}).listen(0, '127.0.0.1')
  await once(server, 'listening')
  return {
    url: `smtp://127.0.0.1:${(server.address() as AddressInfo).port}`,
    mails,
    logins,
    [Symbol.asyncDispose]: () => new Promise<void>((resolve) => smtp.close(resolve)),
  }
}
