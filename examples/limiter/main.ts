import { connectStore } from '@mycelium/spores'
import Fastify from 'fastify'

const [port = '8080', ...members] = process.argv.slice(2)
const store = await connectStore({ members, token: process.env['STORE_TOKEN'] })
const app = Fastify()

// Each address gets 100 requests in the hour after its first, on all instances together.
app.addHook('onRequest', async (request, reply) => {
  const hits = await store.increment(`hits/${request.ip}`, { ttlMs: 3_600_000 })
  if (hits > 100) await reply.code(429).send('too many requests\n')
})
app.get('/', () => 'hello\n')
console.log('listening on', await app.listen({ host: '127.0.0.1', port: Number(port) }))
