import { type Query, useOnce } from '../client/use-command.ts'

/** Loads a module that the first screen does not need. */
export function useModule<Module>(load: () => Promise<Module>): Query<Module> {
  // After an upgrade, the node has the module under another name.
  const error = new Error('This part could not be loaded. Reload the page.')
  return useOnce(() => load().catch(() => Promise.reject(error)))
}
