import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { clientOf, codeOf, ExistsError, EXIT_OK, UsageError } from '@mycelium/component'
import {
  type AddCommand,
  addNodeOptions,
  type CommandContext,
  type NodeOptions,
  pathsOf,
} from '@mycelium/component/cli'
import { ETCD_COMMANDS } from './commands.ts'

const execute = clientOf(ETCD_COMMANDS)

type Verb = (options: NodeOptions, context: CommandContext, args: string[]) => Promise<void>

const DESCRIPTIONS = {
  status: "Show the etcd API's addresses, storage use and clients",
  admit: 'Issue a client certificate for the etcd API of all nodes',
  revoke: "Revoke an etcd client's access and close its connections",
}

/** Adds `mycelium etcd`. */
export const addEtcd: AddCommand = (program, act) => {
  const etcd = program
    .command('etcd')
    .description('Manage access to the shared state through the etcd API')
  const add = (verb: 'status' | 'admit' | 'revoke', run: Verb): typeof etcd => {
    const command = etcd.command(verb).description(DESCRIPTIONS[verb])
    return addNodeOptions(command).action(
      act(async (options: NodeOptions, context) => {
        await run(options, context, command.args)
        return EXIT_OK
      }),
    )
  }
  add('status', status)
  add('admit', admit)
    .argument('<name>', 'client name')
    .argument('<directory>', 'new directory for ca.crt, client.crt and client.key')
  add('revoke', revoke).argument('<name>', 'client name')
}

const status: Verb = async (options, context) => {
  const init = { paths: pathsOf(options), signal: context.signal }
  const found = await execute('etcd.status', {}, init)
  const urls = found.servers.flatMap((server) => server.urls)
  context.result('mycelium.etcd.status/1', found, () => [
    `served   ${urls.join(',') || 'nowhere: set etcdListen on a full node'}`,
    `revision ${found.revision}, with history from ${Math.max(1, found.compactRevision)} on`,
    `size     ${(found.bytes / 2 ** 20).toFixed(1)} MiB`,
    `clients  ${found.clients.join(', ') || 'none'}`,
  ])
}

/** Creates the directory first, so that no client is admitted whose key cannot be written. */
const admit: Verb = async (options, context, [name = '', given = '']) => {
  const folder = resolve(given)
  await mkdir(folder, { mode: 0o700 }).catch((cause: Error) => {
    if (codeOf(cause) === 'EEXIST') throw new ExistsError(folder, { cause })
    throw new UsageError(`the directory cannot be created: ${cause.message}`, { cause })
  })
  const files = {
    ca: join(folder, 'ca.crt'),
    cert: join(folder, 'client.crt'),
    key: join(folder, 'client.key'),
  }
  try {
    const init = { paths: pathsOf(options), signal: context.signal }
    const credentials = await execute('etcd.admit', { name }, init)
    for (const part of ['ca', 'cert', 'key'] as const) {
      await writeFile(files[part], credentials[part], { mode: 0o600, flush: true })
    }
  } catch (error) {
    await rm(folder, { recursive: true })
    throw error
  }
  context.result('mycelium.etcd.admit/1', { name, files }, () => [
    `${name} is admitted: ca.crt, client.crt and client.key are in ${folder}`,
  ])
}

const revoke: Verb = async (options, context, [name = '']) => {
  await execute('etcd.revoke', { name }, { paths: pathsOf(options), signal: context.signal })
  context.result('mycelium.etcd.revoke/1', { name }, () => [`${name} is revoked.`])
}
