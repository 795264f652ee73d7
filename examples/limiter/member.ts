import { openStore } from '@mycelium/spores'

const [listen = '127.0.0.1:7100', ...others] = process.argv.slice(2)
const [members, secret] = [[listen, ...others], process.env['CLUSTER_SECRET']]
const store = await openStore({ directory: 'limiter', listen, members, secret })
await store.ready({ voters: members.length < 3 ? 1 : 3 })
console.log(`STORE_TOKEN=${await store.createToken()}`)
