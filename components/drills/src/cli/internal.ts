import {
  type Act,
  type Action,
  type AddCommand,
  integer,
  internalOf,
} from '@mycelium/component/cli'
import type { Command } from 'commander'
import type { WriterInit } from '../drill/key-writer.ts'
import type { RowWriterInit } from '../drill/row-writer.ts'
import type { StreamClientInit } from '../drill/stream-client.ts'
import type { WebServiceInit } from '../drill/web-service.ts'
import type { SwitchInit } from '../internal/delayed-switch.ts'

/** Adds the hidden subcommands for the child processes that drills start. */
export const addInternal: AddCommand = (program, act) => {
  const internal = internalOf(program)
  internal
    .command('host')
    .exitOverride()
    .action(
      act(
        asChild(async (_options: object, { signal }) => {
          const { runHost } = await import('../internal/host.ts')
          return await runHost(signal)
        }),
      ),
    )
  addDrillRoles(internal, act)
  addServiceRoles(internal, act)
  addClientRoles(internal, act)
  internal
    .command('lease-server')
    .exitOverride()
    .requiredOption('--folder <path>')
    .action(
      act(
        asChild(async ({ folder }: { readonly folder: string }, { signal }) => {
          const { runLeaseServer } = await import('../internal/lease-server.ts')
          return await runLeaseServer(folder, signal)
        }),
      ),
    )
}

function addDrillRoles(internal: Command, act: Act): void {
  internal
    .command('key-writer')
    .exitOverride()
    .requiredOption('--host <address>')
    .requiredOption('--port <port>', '', integer(1, 65_535))
    .option('--paced')
    .option('--busy')
    .action(
      act(
        asChild(async (init: WriterInit, { signal }) => {
          const { runKeyWriter } = await import('../internal/key-writer.ts')
          return await runKeyWriter(init, signal)
        }),
      ),
    )
  internal
    .command('row-writer')
    .exitOverride()
    .requiredOption('--host <address>')
    .requiredOption('--port <port>', '', integer(1, 65_535))
    .requiredOption('--acknowledged <count>', '', integer(0))
    .action(
      act(
        asChild(async (init: RowWriterInit, { signal }) => {
          const { runRowWriter } = await import('../internal/row-writer.ts')
          return await runRowWriter(init, signal)
        }),
      ),
    )
  internal
    .command('contained-drill')
    .exitOverride()
    .action(
      act(
        asChild(async (_options: object, { signal }) => {
          const { runContainedDrill } = await import('../internal/contained-drill.ts')
          return await runContainedDrill(signal)
        }),
      ),
    )
  internal
    .command('delayed-switch')
    .exitOverride()
    .requiredOption('--ports <count>', '', Number)
    .requiredOption('--delay-ms <ms>', '', Number)
    .requiredOption('--megabits <count>', '', Number)
    .option('--loss-percent <percent>', '', Number)
    .option('--sites <json>', '', (text) => JSON.parse(text) as number[])
    .action(
      act(
        asChild(async (init: SwitchInit, { signal }) => {
          const { runDelayedSwitch } = await import('../internal/delayed-switch.ts')
          return await runDelayedSwitch(init, signal)
        }),
      ),
    )
}

function addServiceRoles(internal: Command, act: Act): void {
  internal
    .command('bucket')
    .exitOverride()
    .requiredOption('--host <address>')
    .action(
      act(
        asChild(async (init: { readonly host: string }, { signal }) => {
          const { runBucket } = await import('../internal/bucket.ts')
          return await runBucket(init, signal)
        }),
      ),
    )
  internal
    .command('image-server')
    .exitOverride()
    .requiredOption('--path <file>')
    .action(
      act(
        asChild(async (init: { readonly path: string }) => {
          const { runImageServer } = await import('../internal/image-server.ts')
          return await runImageServer(init)
        }),
      ),
    )
  internal
    .command('web-service')
    .exitOverride()
    .requiredOption('--name <name>')
    .requiredOption('--port <port>', '', integer(1, 65_535))
    .action(
      act(
        asChild(async (init: WebServiceInit, { signal }) => {
          const { runWebService } = await import('../internal/web-service.ts')
          return await runWebService(init, signal)
        }),
      ),
    )
}

function addClientRoles(internal: Command, act: Act): void {
  internal
    .command('week-client')
    .exitOverride()
    .action(
      act(
        asChild(async (_options: object, { signal }) => {
          const { runWeekClient } = await import('../internal/week-client.ts')
          return await runWeekClient(signal)
        }),
      ),
    )
  internal
    .command('page-reader')
    .exitOverride()
    .requiredOption('--host <address>')
    .requiredOption('--port <port>', '', integer(1, 65_535))
    .action(
      act(
        asChild(async (init: WriterInit, { signal }) => {
          const { runPageReader } = await import('../internal/page-reader.ts')
          return await runPageReader(init, signal)
        }),
      ),
    )
  internal
    .command('counter-client')
    .exitOverride()
    .requiredOption('--host <address>')
    .requiredOption('--port <port>', '', integer(1, 65_535))
    .action(
      act(
        asChild(async (init: WriterInit, { signal }) => {
          const { runCounterClient } = await import('../internal/counter-client.ts')
          return await runCounterClient(init, signal)
        }),
      ),
    )
  internal
    .command('stream-client')
    .exitOverride()
    .requiredOption('--host <address>')
    .requiredOption('--port <port>', '', integer(1, 65_535))
    .action(
      act(
        asChild(async (init: StreamClientInit, { signal }) => {
          const { runStreamClient } = await import('../internal/stream-client.ts')
          return await runStreamClient(init, signal)
        }),
      ),
    )
}

/** Closes the IPC channel when the action ends, because it would keep the process alive. */
function asChild<Options>(action: Action<Options>): Action<Options> {
  return async (options, context) => {
    try {
      return await action(options, context)
    } finally {
      if (process.connected) process.disconnect?.()
    }
  }
}
