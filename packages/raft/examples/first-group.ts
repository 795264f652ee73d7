import type { NodeId } from '@mycelium/interface'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { createBootstrap, createRaftMember, openDiskLog, type StateMachine } from '@mycelium/raft'

function createSum(): StateMachine<number> {
  let sum = 0
  return {
    apply: ({ data }) => (sum += data[0] ?? 0),
    capture: () => [Buffer.from(`${sum}`)],
    restore: (data) => (sum = Number(Buffer.from(data).toString())),
  }
}

const nodes = ['node-a', 'node-b', 'node-c'] as NodeId[]
const { transports } = createMemoryTransports({}, nodes)
const logs = await Promise.all(nodes.map((folder) => openDiskLog({ folder })))
const bootstrap = createBootstrap(logs.map(({ diskId }, at) => ({ node: nodes[at]!, diskId })))
const members = logs.map((log, at) => {
  const deps = { transport: transports[at]!, log, machine: createSum() }
  return createRaftMember(deps, { group: 'sum', bootstrap })
})
await Promise.all(members.map((member) => member.start()))

await members[0]!.readIndex() // waits until one leads
const leader = members.find(({ state }) => state.role === 'leader')!
console.log(await leader.propose(Uint8Array.of(7))) // 7, and 14 when it is run again

await Promise.all(members.map((member) => member.stop()))
await Promise.all(logs.map((log) => log[Symbol.asyncDispose]()))
