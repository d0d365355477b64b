export default {
  // The pages name their languages as GitHub does, and the pages of source files by their extension.
  configureHljs(hljs) {
    hljs.registerAliases(['pyi'], { languageName: 'python' })
    hljs.registerAliases(['proto'], { languageName: 'protobuf' })
    hljs.registerAliases(['service'], { languageName: 'ini' })
    hljs.registerAliases(['hocon', 'conf', 'iasm'], { languageName: 'plaintext' })
  },
}
