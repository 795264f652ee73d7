/** An HTTP service of counters in memory, which survive the SIGKILL of any one member. */
import { createServer } from 'node:http'
import { replicate } from '@mycelium/ram'
import { openStore } from '@mycelium/spores'

const [port = '', listen = '', ...members] = process.argv.slice(2)
const secret = process.env['SECRET']
const cluster = await openStore({ directory: 'state', listen, members, secret })
const address = `http://127.0.0.1:${port}`
const memory = await replicate({ cluster, name: 'counters', bytes: 2 ** 24, ttlMs: 3_000, address })
memory.addEventListener('role', ({ detail }) => console.log(detail.reason ?? detail.role))

/** `POST /7` adds one to counter 7, and `GET /7` reads it. A standby holds every answer. */
async function count(method: string | undefined, index: number): Promise<bigint> {
  const options = { signal: AbortSignal.timeout(10_000) }
  if (method !== 'POST') {
    return await memory.read((all) => all.view(DataView, index * 8, 8).getBigUint64(0), options)
  }
  return await memory.update((draft) => {
    const counter = draft.view(DataView, index * 8, 8)
    counter.setBigUint64(0, counter.getBigUint64(0) + 1n)
    return counter.getBigUint64(0)
  }, options)
}

createServer(({ method, url = '' }, response) => {
  if (!/^\/\d{1,6}$/.test(url)) return void response.writeHead(404).end()
  count(method, Number(url.slice(1))).then(
    (value) => response.end(`${value}\n`),
    (error: Error) => response.writeHead(503).end(`${error.message}\n`), // names the primary
  )
}).listen(Number(port), '127.0.0.1')

await cluster.ready({ voters: 3 })
await memory.ready()
console.log('ready')
