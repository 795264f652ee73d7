import { type Action, type AddCommand, integer, internalOf } from '@mycelium/component/cli'
import type { Command } from 'commander'

/** The work of a child process. Its command declares the options that it reads as `init`. */
type Role = (init: never, signal: AbortSignal) => Promise<number>

/** Adds the hidden subcommands for the child processes that drills start. */
export const addInternal: AddCommand = (program, act) => {
  const add = (name: string, role: Role): Command =>
    internalOf(program)
      .command(name)
      .action(act(asChild(role)))
  const port = ['--port <port>', '', integer(1, 65_535)] as const
  const addClient = (name: string, role: Role): Command =>
    add(name, role)
      .requiredOption('--host <address>')
      .requiredOption(...port)
  add('host', async (_, signal) => (await import('../internal/host.ts')).runHost(signal))
  addClient('key-writer', async (init, signal) =>
    (await import('../internal/key-writer.ts')).runKeyWriter(init, signal),
  )
    .option('--paced')
    .option('--busy')
  addClient('row-writer', async (init, signal) =>
    (await import('../internal/row-writer.ts')).runRowWriter(init, signal),
  ).requiredOption('--acknowledged <count>', '', integer(0))
  add('contained-drill', async (_, signal) =>
    (await import('../internal/contained-drill.ts')).runContainedDrill(signal),
  )
  add('delayed-switch', async (init, signal) =>
    (await import('../internal/delayed-switch.ts')).runDelayedSwitch(init, signal),
  )
    .requiredOption('--ports <count>', '', Number)
    .requiredOption('--delay-ms <ms>', '', Number)
    .requiredOption('--megabits <count>', '', Number)
    .option('--loss-percent <percent>', '', Number)
    .option('--sites <json>', '', (text) => JSON.parse(text) as number[])
  add('bucket', async (init, signal) =>
    (await import('../internal/bucket.ts')).runBucket(init, signal),
  ).requiredOption('--host <address>')
  add('image-server', async (init) =>
    (await import('../internal/image-server.ts')).runImageServer(init),
  ).requiredOption('--path <file>')
  add('web-service', async (init, signal) =>
    (await import('../internal/web-service.ts')).runWebService(init, signal),
  )
    .requiredOption('--name <name>')
    .requiredOption(...port)
  add('week-client', async (_, signal) =>
    (await import('../internal/week-client.ts')).runWeekClient(signal),
  )
  addClient('page-reader', async (init, signal) =>
    (await import('../internal/page-reader.ts')).runPageReader(init, signal),
  )
  addClient('counter-client', async (init, signal) =>
    (await import('../internal/counter-client.ts')).runCounterClient(init, signal),
  )
  addClient('stream-client', async (init, signal) =>
    (await import('../internal/stream-client.ts')).runStreamClient(init, signal),
  )
  add('lease-server', async ({ folder }: { readonly folder: string }, signal) =>
    (await import('../internal/lease-server.ts')).runLeaseServer(folder, signal),
  ).requiredOption('--folder <path>')
}

/** Closes the IPC channel when the role ends, because it would keep the process alive. */
function asChild(role: Role): Action<never> {
  return async (init, { signal }) => {
    try {
      return await role(init, signal)
    } finally {
      if (process.connected) process.disconnect?.()
    }
  }
}
