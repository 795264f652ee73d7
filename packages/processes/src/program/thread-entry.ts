/**
 * The file or the source text that a program's thread runs. Builds replace this module with one
 * that has the bundled text (`test-support/embed-programs.ts`), so that they need no second file.
 */
export const THREAD_ENTRY: URL | string = new URL('./thread-main.ts', import.meta.url)
