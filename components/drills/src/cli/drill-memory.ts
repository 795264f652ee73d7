import { type Act, integer } from '@mycelium/component/cli'
import { type Command, Option } from 'commander'
import type { DemoOptions } from '../demo/options.ts'

/** Adds `mycelium drill memory`. */
export function addMemoryDrill(drill: Command, act: Act): void {
  drill
    .command('memory')
    .description('Kill the host of a self-checking guest and compare every memory page')
    .option('--memory <MiB>', 'guest memory, at least 72', integer(72), 256)
    .option('--cpus <count>', 'number of guest CPUs, all of which write', integer(1, 16), 1)
    .option('--interval <ms>', 'time between checkpoints', integer(10, 60_000), 100)
    .option(
      '--load <pages>',
      '4 KiB pages that the guest writes per checkpoint, at most its working set',
      integer(0),
      2000,
    )
    .option('--working-set <MiB>', 'amount of memory that the guest writes to', integer(1), 64)
    .option('--seconds <count>', 'seconds of replication before each kill', integer(1, 86_400), 3)
    .option('--kills <count>', 'number of times to kill the active host', integer(0, 1_000), 2)
    .option(
      '--seed <number>',
      "random seed for the guest's writes and the timing of kills",
      integer(0),
      1,
    )
    .option('--log <file>', 'write all host events to this file as JSON lines')
    .addOption(
      new Option(
        '--tier <name>',
        'dirty page tracking method; see mycelium doctor (default: the best that works)',
      ).choices(['async', 'sync', 'log', 'hash', 'shadow']),
    )
    .addOption(
      new Option('--corrupt <tick>', 'make the guest corrupt one of its pages at this tick')
        .argParser(integer(1))
        .hideHelp(),
    )
    .addOption(
      new Option('--hang <tick>', 'make the guest hang at this tick')
        .argParser(integer(1))
        .hideHelp(),
    )
    .addOption(
      new Option('--compression <name>', 'compression for replicated pages')
        .choices(['none', 'lz4', 'zstd'])
        .default('none'),
    )
    .action(
      act(async (options: DemoOptions, context) =>
        (await import('../demo/run-demo.ts')).runDemo(options, context),
      ),
    )
}
