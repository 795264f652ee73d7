/**
 * A test component that pauses its daemon in a step of a scheduled update. No command shows the
 * step, and the shortest one lasts for a single write to the shared state.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { type Component, defineComponent } from '@mycelium/component'
import type { SignedRecordStoreDeps } from '@mycelium/component/records'
import * as z from 'zod'

const schema = z.object({
  guarded: z.object({ step: z.string(), starts: z.int() }).optional(),
  pending: z.unknown().optional(),
  underway: z.unknown().optional(),
})

type Project = z.output<typeof schema>

const isChanging = (project?: Project): boolean =>
  (project?.pending ?? project?.underway) !== undefined

/** A step that changes the guest is caught at its last moment, and any other at its first. */
function isCaught(wanted: string, { before, now }: Record<'before' | 'now', Project | undefined>) {
  if (now?.guarded?.step !== wanted) return false
  if (['apply', 'return', 'roll-back'].includes(wanted))
    return isChanging(before) && !isChanging(now)
  return wanted === 'report' || now.guarded.starts > 0
}

export const component: Component = defineComponent({
  name: 'step-trap',
  needs: ['state'],
  starts: 'always',
  /** The file that names the step. A file with the suffix `.caught` says that it is reached. */
  settings: { shape: { stepTrap: z.string().default('') } },
  load: async () => {
    const { NamedStore } = await import('@mycelium/component/records')
    const { PROJECTS_PREFIX } = await import('@mycelium/compose/component')
    return (context: SignedRecordStoreDeps, { stepTrap }) => {
      const projects = new NamedStore(context, PROJECTS_PREFIX, schema)
      let before: Project | undefined
      const following = projects.follow(() => {
        const [now] = projects.all
        if (isCaught(readFileSync(stepTrap, 'utf8'), { before, now })) {
          writeFileSync(`${stepTrap}.caught`, '')
          process.kill(process.pid, 'SIGSTOP')
        }
        before = now
      })
      return { handlers: {}, [Symbol.asyncDispose]: () => following[Symbol.asyncDispose]() }
    }
  },
})
