// One of four members of a ledger. Each has an account, and only it can pay from that.
import { createInterface } from 'node:readline'
import { generateKeyPairFromSeed } from '@libp2p/crypto/keys'
import { tcp } from '@libp2p/tcp'
import { tls } from '@libp2p/tls'
import { yamux } from '@libp2p/yamux'
import { consensus } from '@mycelium/consensus'
import { createLibp2p } from 'libp2p'

const [listen = '', ...members] = process.argv.slice(2)
const seed = Buffer.from(process.env['SEED'] ?? '', 'hex')
const service = consensus<Record<string, number>, { to: string; amount: number }>({
  directory: 'ledger',
  members,
  initial: Object.fromEntries(members.map((address) => [address.replace(/.*\//, ''), 1e9])),
  approve: (funds, { to, amount }, { proposer: from }) =>
    Object.hasOwn(funds, to) && Number.isInteger(amount) && amount > 0 && amount <= funds[from]!,
  apply(funds, { to, amount }, { proposer: from }) {
    funds[from]! -= amount
    funds[to]! += amount
  },
})
const host = await createLibp2p({
  privateKey: await generateKeyPairFromSeed('Ed25519', seed),
  addresses: { listen: [listen] },
  transports: [tcp()],
  connectionEncrypters: [tls()],
  streamMuxers: [yamux()],
  services: { ledger: service },
})
await host.services.ledger.ready()
console.log('ready', JSON.stringify(host.services.ledger.state))
for await (const line of createInterface(process.stdin)) {
  const [to = '', amount] = line.split(' ')
  await host.services.ledger.submit({ to, amount: Number(amount) }).then(
    ({ height }) => console.log(`paid ${amount} at height ${height}`),
    (error: Error) => console.log(`failed to pay ${amount}: ${error.message}`),
  )
}
