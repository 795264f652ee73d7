import { EXIT_FAILED, EXIT_OK } from '@mycelium/component'
import {
  type AddCommand,
  addNodeOptions,
  integer,
  type NodeOptions,
  pathsOf,
  renderTable,
} from '@mycelium/component/cli'
import { runCommand } from '../run-command.ts'

interface ShowOptions extends NodeOptions {
  readonly last: number
}

/** Adds `mycelium audit show|verify`. */
export const addAudit: AddCommand = (program, act) => {
  const audit = program.command('audit').description("Show and verify this node's audit log")
  addNodeOptions(
    audit
      .command('show')
      .description('Show the latest audit log entries')
      .option('--last <count>', 'number of entries to show', integer(1, 10_000), 100),
  ).action(
    act(async ({ last, ...options }: ShowOptions, { signal, result }) => {
      const { entries } = await runCommand(
        'audit.show',
        { last },
        { paths: pathsOf(options), signal },
      )
      result('mycelium.audit.show/1', { entries }, () =>
        renderTable(
          ['NUMBER', 'TIME', 'COUNT', 'EVENT', 'NODE', 'ADDRESS', 'REASON', 'DETAIL'],
          entries.map(
            ({
              number,
              at,
              count = 1,
              event,
              node = '',
              address = '',
              reason = '',
              detail = {},
            }) => [
              String(number),
              new Date(at).toISOString(),
              String(count),
              event,
              node,
              address,
              reason,
              Object.entries(detail)
                .flatMap(([key, value]) => (value === '' ? [] : `${key}=${value}`))
                .join(' '),
            ],
          ),
        ),
      )
      return EXIT_OK
    }),
  )
  addNodeOptions(
    audit.command('verify').description('Verify that the audit log has not been altered'),
  ).action(
    act(async (options: NodeOptions, { signal, result }) => {
      const verdict = await runCommand('audit.verify', {}, { paths: pathsOf(options), signal })
      result('mycelium.audit.verify/1', verdict, () => [verdict.message])
      return verdict.ok ? EXIT_OK : EXIT_FAILED
    }),
  )
}
