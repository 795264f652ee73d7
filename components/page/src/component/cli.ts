import { clientOf, type SetupOffer } from '@mycelium/component'
import { type AddCommand, plainCommands } from '@mycelium/component/cli'
import { PAGE_COMMANDS } from './commands.ts'

const call = clientOf(PAGE_COMMANDS)

/** Adds `mycelium page`. */
export const addPage: AddCommand = (program, act) => {
  const group = program.command('page').description('Show or manage the web page')
  const add = plainCommands(group, act, PAGE_COMMANDS)
  for (const verb of ['show', 'on', 'invite', 'off'] as const) {
    add(`page.${verb}`, {
      isDefault: verb === 'show',
      arguments: verb === 'invite' ? { name: ['<name>', 'name of the person'] } : {},
      schema: 'mycelium.page/1',
      loadLines: async () => {
        const { pageLines } = await import('./describe.ts')
        return (view, typed) => pageLines(view).map((line) => typed(line))
      },
    })
  }
}

export const PAGE_OFFER: SetupOffer = {
  name: 'page',
  description: 'serve the web page, and print a code for the first visit',
  question: 'Serve a web page that shows and manages the network?',
  accept: async (init) => {
    const { firstVisitLine } = await import('./describe.ts')
    return firstVisitLine(await call('page.on', {}, init))
  },
}
