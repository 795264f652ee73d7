import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { clientOf, codeOf, ExistsError, UsageError } from '@mycelium/component'
import {
  type AddCommand,
  addNodeOptions,
  commandAction,
  type CommandAction,
  plainCommands,
  yesOption,
} from '@mycelium/component/cli'
import { ETCD_COMMANDS } from './commands.ts'

const NOWHERE = 'nowhere: set etcdListen on a full node'

/** Adds `mycelium etcd`. */
export const addEtcd: AddCommand = (program, act) => {
  const etcd = program
    .command('etcd')
    .description('Manage access to the shared state through the etcd API')
  const add = plainCommands(etcd, act, ETCD_COMMANDS)
  add('etcd.status', {
    description: "Show the etcd API's addresses, storage use and clients",
    lines: ({ servers, revision, compactRevision, bytes, clients }) => [
      `served   ${servers.flatMap(({ urls }) => urls).join(',') || NOWHERE}`,
      `revision ${revision}, with history from ${Math.max(1, compactRevision)} on`,
      `size     ${(bytes / 2 ** 20).toFixed(1)} MiB`,
      `clients  ${clients.join(', ') || 'none'}`,
    ],
  })
  const admitting = etcd
    .command('admit')
    .description('Issue a client certificate for the etcd API of all nodes')
    .argument('<name>', 'client name')
    .argument('<directory>', 'new directory for ca.crt, client.crt and client.key')
  addNodeOptions(admitting).action(commandAction(act, admit))
  add('etcd.revoke', {
    description: "Revoke an etcd client's access and close its connections",
    arguments: { name: ['<name>', 'client name'] },
    value: (_, input) => input,
    sentence: (_, { name }) => `${name} is revoked.`,
  })
  add<'etcd.reset', { readonly yes?: true }>('etcd.reset', {
    options: [yesOption('confirm that all clients lose their access')],
    input: ({ yes }) => {
      if (yes) return {}
      throw new UsageError('this revokes all etcd clients: confirm it with --yes')
    },
    sentence: () =>
      'All clients are revoked. Restart the nodes that serve the etcd API, for the new CA.',
  })
}

/** Creates the directory first, so that no client is admitted whose key cannot be written. */
const admit: CommandAction = async (_, context, [name = '', given = '']) => {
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
    const credentials = await clientOf(ETCD_COMMANDS)('etcd.admit', { name }, context)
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
