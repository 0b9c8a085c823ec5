// The gateway serves one flat folder, under a Content-Security-Policy that allows no inline code and no data: URLs.
export default {
  base: './',
  build: {
    outDir: '../dist/console',
    emptyOutDir: true,
    assetsDir: '',
    assetsInlineLimit: 0,
    modulePreload: false,
    reportCompressedSize: false,
    license: { fileName: 'licenses.txt' },
  },
  // For `npx vite console`, beside a server that was started with `npm start`.
  server: { proxy: { '/api/v1': 'http://127.0.0.1:8080' } },
};
