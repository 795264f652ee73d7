/**
 * The embedded engine, with one process per replica and TLS between them. The first is the owner.
 */
import { access, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { NodeId } from '@mycelium/interface'
import { createLeaseServer } from '@mycelium/lease'
import { createNodeCertificate } from '@mycelium/rhizomorph'
import { freePorts, type MemberProcess } from '@mycelium/test-support/member-process'
import { type Contender, type Site, startServer } from './contender.ts'
import type { Plan, Ready } from './engine-program.ts'

const PROGRAM = fileURLToPath(new URL('engine-program.ts', import.meta.url))

export async function startEngines(
  site: Site,
  { copies, ...wish }: { readonly copies: number } & Pick<Plan, 'dataPath' | 'isEncrypted'>,
): Promise<Contender> {
  const { folder, stack } = site
  const grantor = stack.use(createLeaseServer({}, { folder: join(folder, 'leases') }))
  await grantor.start()
  const nodes = (await freePorts(copies)).map((port, at) => {
    const node = `node${at}` as NodeId
    return { node, port, credentials: createNodeCertificate(node) }
  })
  const plan: Plan = { ...wish, nodes, socketPath: grantor.socketPath }
  await writeFile(join(folder, 'plan'), JSON.stringify(plan), { mode: 0o600 })
  const readyOf = async (node: string): Promise<Ready> =>
    JSON.parse(await readFile(join(folder, `${node}.ready`), 'utf8')) as Ready
  const servers: MemberProcess[] = []
  for (const { node } of nodes.toReversed()) {
    const server = startServer(site, [process.execPath, ...process.execArgv, PROGRAM, folder, node])
    await server.untilReady(() => readyOf(node))
    servers.push(server)
  }
  const { uri, dataPath } = await readyOf('node0')
  const name = `${copies === 1 ? '1 replica' : `${copies} replicas`}, ${dataPath}`
  let count = 0
  const takeSnapshot = async (): Promise<void> => {
    const [owner, done] = [servers.at(-1)!, join(folder, `snapshot${++count}`)]
    process.kill(owner.pid, 'SIGUSR2')
    await owner.untilReady(() => access(done))
  }
  return {
    name: wish.isEncrypted ? `${name}, encrypted` : name,
    pids: servers.map(({ pid }) => pid),
    reach: { nbd: uri },
    takeSnapshot,
  }
}
