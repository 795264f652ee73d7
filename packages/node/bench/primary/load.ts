/**
 * The load program for all contenders: `node load.ts CLIENT-CONFIG`. It is a separate process, so
 * that its CPU time is counted separately, and takes commands over IPC.
 */
import type { Client, ClientConfig } from './contender.ts'
import { connectEtcd } from './etcd-client.ts'
import { FailoverLoad } from './failover-load.ts'
import { connectFloor } from './floor-link.ts'
import { connectMycelium } from './mycelium-client.ts'
import type { Answer, Order } from './orders.ts'
import { fill, run } from './steady-load.ts'

async function connectTo(config: ClientConfig): Promise<Client> {
  switch (config.contender) {
    case 'etcd':
      return await connectEtcd(config.endpoints)
    case 'floor':
      return await connectFloor(config)
    case 'mycelium':
      return await connectMycelium(config)
  }
}

const client = connectTo(JSON.parse(process.argv[2] ?? '') as ClientConfig)
const failover = client.then((connected) => new FailoverLoad(connected))

async function runCommand(order: Order): Promise<unknown> {
  switch (order.kind) {
    case 'fill':
      return await fill(await client)
    case 'run':
      return await run(await client, order)
    case 'failover':
      return await (await failover).run()
    case 'kill':
      return (await failover).kill(order.pid)
    case 'verify':
      return await (await failover).verify()
  }
}

function answer(message: Answer): void {
  process.send?.(message)
}

process.on('disconnect', () => process.exit()) // the benchmark has ended
process.on('message', (order: Order) => {
  runCommand(order).then(
    (report) => order.kind !== 'kill' && answer({ kind: 'report', report }),
    (error: unknown) => answer({ kind: 'failure', message: String(error) }),
  )
})
