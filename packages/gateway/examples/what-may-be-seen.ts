/** A gateway holds a guest's output until no failover can undo it. Both ends run in one process. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createGateway, createVmPort, type Segment } from '@mycelium/gateway'
import type { NodeId } from '@mycelium/interface'
import { createUnixChannels } from '@mycelium/rhizomorph'

const folder = await mkdtemp(join(tmpdir(), 'gateway-')) // mode 0700
const [host, edge] = ['host' as NodeId, 'edge' as NodeId]

// This replaces `openTap({ address: '10.77.0.1/24' })`, which needs privileges.
const outside = Promise.withResolvers<void>()
const segment: Segment = {
  send: (frames) => {
    console.log('seen outside:', frames.length, 'bytes')
    outside.resolve()
  },
  receive: () => {},
  close: () => {},
}

// On the machine that clients reach.
const there = createUnixChannels({}, { local: edge, folder })
await there.start()
const guest = { vm: 'shop', mac: '52:54:00:00:00:01', addresses: ['10.77.0.2'] }
const gateway = createGateway({ channels: there, segment }, { vms: [guest] })
await gateway.start()

// On a host of the VM; `createEndophyteHost` of @mycelium/endophyte does this with a real guest.
const here = createUnixChannels({}, { local: host, folder })
await here.start()
const port = createVmPort({ channels: here }, { vm: 'shop', gateways: [edge] })
await port.activate({ fencing: 1n }) // hosts with older leases are refused from now on

const frame = new Uint8Array(4 + 42) // "10.77.0.2 is at 52:54:00:00:00:01", with a length prefix
frame.set([0, 0, 0, 42, 255, 255, 255, 255, 255, 255, 0x52, 0x54, 0, 0, 0, 1, 0x08, 0x06])
frame.set([0, 1, 8, 0, 6, 4, 0, 2, 0x52, 0x54, 0, 0, 0, 1, 10, 77, 0, 2], 18)
port.send(frame)
port.capture() // the guest is paused: checkpoint 1 records that it has sent this frame
console.log('every standby holds checkpoint 1')
port.release(1)
await outside.promise

for (const one of [port, here, gateway, there]) await one[Symbol.asyncDispose]()
await rm(folder, { recursive: true })
