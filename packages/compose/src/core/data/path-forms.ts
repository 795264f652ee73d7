/** The forms of a path in a project, for help texts and errors. */
export const PATH_FORMS = 'PROJECT/SERVICE:PATH or PROJECT/volume/NAME:PATH'
