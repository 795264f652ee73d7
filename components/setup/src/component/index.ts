/** The component that adds this package to a node. */
export { setupComponent } from './component.ts'
export { addAnswers, addMachineAnswers, addSetupOption } from './answers.ts'
