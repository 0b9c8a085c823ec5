import 'uplot/dist/uPlot.min.css';
import './style.css';
import { createRoot } from 'react-dom/client';
import { App } from './app.js';

createRoot(document.getElementById('root')!).render(<App />);
