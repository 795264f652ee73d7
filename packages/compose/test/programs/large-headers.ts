/**
 * Sends 64,000 bytes of cookies through a proxy and back, and prints what arrives. It runs in the
 * engine's network namespace, and is also the service behind the route `/echo`.
 */
import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import { connect, type IncomingHttpHeaders, type Settings } from 'node:http2'
import { get } from 'node:https'

const [servername = '', proxyPort = '', servicePort = ''] = process.argv.slice(2)
const maxHeaderSize = 2 ** 17
const tls = { servername, rejectUnauthorized: false }
const url = `https://127.0.0.1:${proxyPort}/echo`

const service = createServer({ maxHeaderSize }, ({ headers: { cookie = '' } }, response) =>
  response.writeHead(200, { 'set-cookie': cookie.split('; ') }).end(),
)
await once(service.listen(Number(servicePort)), 'listening')
const session = connect(url, { ...tls, maxSendHeaderBlockLength: maxHeaderSize })
const [{ initialWindowSize }] = (await once(session, 'remoteSettings')) as [Settings]
const echoed: number[] = []
for (const count of [1, 16]) {
  const cookie = Array.from({ length: count }, () => 'a='.padEnd(64_000 / count, 'x')).join('; ')
  const stream = session.request({ ':path': '/echo', ':authority': servername, cookie }).resume()
  const [byHttp2] = (await once(stream, 'response')) as [IncomingHttpHeaders]
  const request = get(url, { ...tls, maxHeaderSize, headers: { host: servername, cookie } })
  const [byHttp1] = (await once(request, 'response')) as [IncomingMessage]
  for (const headers of [byHttp2, byHttp1.resume().headers])
    echoed.push(headers['set-cookie']?.join('').length ?? 0)
}
session.close()
service.close().closeAllConnections()
console.log(JSON.stringify({ initialWindowSize, echoed }))
