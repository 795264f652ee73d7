import { NODE_COMMANDS } from '@mycelium/component'
import { type AddCommand, integer, plainCommands } from '@mycelium/component/cli'

/** Adds `mycelium audit show|verify`. */
export const addAudit: AddCommand = (program, act) => {
  const audit = program.command('audit').description("Show and verify this node's audit log")
  const add = plainCommands(audit, act, NODE_COMMANDS)
  add('audit.show', {
    description: 'Show the latest audit log entries',
    options: [['--last <count>', 'number of entries to show', integer(1, 10_000), 100]],
    table: {
      head: ['NUMBER', 'TIME', 'COUNT', 'EVENT', 'NODE', 'ADDRESS', 'REASON', 'DETAIL'],
      rows: ({ entries }) =>
        entries.map((one) => [
          String(one.number),
          new Date(one.at).toISOString(),
          String(one.count ?? 1),
          one.event,
          one.node ?? '',
          one.address ?? '',
          one.reason ?? '',
          Object.entries(one.detail ?? {})
            .flatMap(([key, value]) => (value === '' ? [] : `${key}=${value}`))
            .join(' '),
        ]),
    },
  })
  add('audit.verify', {
    description: 'Verify that the audit log has not been altered',
    lines: ({ message }) => [message],
    isFailure: ({ ok }) => !ok,
  })
}
