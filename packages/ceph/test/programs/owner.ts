/** Attaches the volume `disk` as its parent's message says, and answers with the socket's URI. */
import { once } from 'node:events'
import type { NodeId } from '@mycelium/interface'
import { createLeaseClient } from '@mycelium/lease'
import { type CephEngineInit, createCephEngine } from '../../src/index.ts'

const [init] = (await once(process, 'message')) as [CephEngineInit & { socketPath: string }]
process.on('disconnect', () => process.exit())
const self = 'frozen' as NodeId
const leases = createLeaseClient({}, { self, socketPath: init.socketPath })
await leases.ready()
const engine = createCephEngine({ leases }, { ...init, self })
await engine.start()
process.send?.((await engine.attach('disk', await engine.acquire('disk'))).uri)
