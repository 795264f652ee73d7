/** usage: lan-device.ts ACTION ARGUMENT... Acts as a device on the test LAN. */
import { createHash, randomBytes } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { connect, createServer } from 'node:net'
import { buffer, text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'

const MEBIBYTE = 2 ** 20
const ANSWER_MS_MAX = 120_000
const RESEND_MS = 2_000
const sha256 = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex')

/** Prints the hash of a page. */
async function fetchPage(url = '', localAddress?: string): Promise<string> {
  const signal = AbortSignal.timeout(ANSWER_MS_MAX)
  const request = get(url, { signal, ...(localAddress && { localAddress }) })
  const [response] = (await once(request, 'response')) as [IncomingMessage]
  return sha256(await buffer(response))
}

/** Asks for a TXT record as a resolver does that accepts 4,096 bytes (RFC 6891). */
async function askText(server = '', name = ''): Promise<string> {
  const labels = [...name.split('.'), ''].flatMap((one) => [one.length, ...Buffer.from(one)])
  const head = [0, 7, 1, 0, 0, 1, 0, 0, 0, 0, 0, 1]
  const query = Uint8Array.of(...head, ...labels, 0, 16, 0, 1, 0, 0, 41, 16, 0, 0, 0, 0, 0, 0, 0)
  const socket = createSocket('udp4')
  socket.connect(53, server)
  await once(socket, 'connect')
  socket.send(query)
  setInterval(() => socket.send(query), RESEND_MS)
  const signal = AbortSignal.timeout(ANSWER_MS_MAX)
  return ((await once(socket, 'message', { signal })) as [Buffer])[0].toString('latin1')
}

/** Sends random data, and prints its hash, the time until the first reply, and all replies. */
async function upload(host = '', port = '', mebibytes = ''): Promise<string> {
  // Without probes, the wait for the reply would never end if the guest booted again.
  const probes = { keepAlive: true, keepAliveInitialDelay: 30_000 }
  const socket = connect({ host, port: Number(port), allowHalfOpen: true, ...probes })
  const hash = createHash('sha256')
  const began = performance.now()
  let ms = 0
  const replies = text(socket.once('readable', () => (ms = performance.now() - began)))
  await pipeline(function* () {
    for (let sent = 0; sent < Number(mebibytes); sent++) {
      const chunk = randomBytes(MEBIBYTE)
      hash.update(chunk)
      yield chunk
    }
  }, socket)
  const reply = await replies
  return JSON.stringify({ sha256: hash.digest('hex'), ms, reply })
}

/** Echoes one connection. It prints its port first. */
async function echo(): Promise<string> {
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    socket.on('close', () => server.close()).pipe(socket)
  })
  await once(server.listen(0, '0.0.0.0'), 'listening')
  console.log((server.address() as { port: number }).port)
  await once(server, 'close')
  return ''
}

const [action = '', ...args] = process.argv.slice(2)
const actions: Record<string, (...args: string[]) => Promise<string>> = {
  fetchPage,
  askText,
  upload,
  echo,
}
process.stdout.write(await actions[action]!(...args), () => process.exit(0))
