// Canvases that are as sharp as the screen, in the colours of style.css.
const ink = {};

function readColours() {
  const style = getComputedStyle(document.documentElement);
  for (const name of ['panel', 'soft', 'line', 'muted', 'ink', 'accent', 'behind', 'bad']) {
    ink[name] = style.getPropertyValue(`--${name}`).trim();
  }
  ink.font = style.getPropertyValue('--font').trim();
}

// Calls draw(context, width, height) with a clean canvas, in pixels of CSS.
function paint(canvas, draw) {
  const {clientWidth: width, clientHeight: height} = canvas;
  if (width === 0 || height === 0) return;
  const ratio = window.devicePixelRatio || 1;
  const [wide, high] = [Math.round(width * ratio), Math.round(height * ratio)];
  if (canvas.width !== wide || canvas.height !== high) [canvas.width, canvas.height] = [wide, high];
  const context = canvas.getContext('2d');
  context.setTransform(ratio, 0, 0, ratio, 0, 0);
  context.clearRect(0, 0, width, height);
  draw(context, width, height);
}

function write(context, text, x, y, {colour = ink.muted, size = 11, align = 'left', weight = ''} = {}) {
  context.font = `${weight} ${size}px ${ink.font}`;
  context.fillStyle = colour;
  context.textAlign = align;
  context.fillText(text, x, y);
}

// A picture that is drawn anew only when `key` is another one, in the size of the canvas on which it is shown.
class Layer {
  constructor() {
    this.canvas = document.createElement('canvas');
    this.key = '';
  }

  show(context, key, draw) {
    const {width, height} = context.canvas;
    key = `${width} ${height} ${ink.ink} ${key}`;
    if (key !== this.key) {
      this.key = key;
      [this.canvas.width, this.canvas.height] = [width, height];
      const own = this.canvas.getContext('2d');
      own.setTransform(context.getTransform());
      draw(own);
    }
    context.save();
    context.setTransform(1, 0, 0, 1, 0, 0);
    context.drawImage(this.canvas, 0, 0);
    context.restore();
  }
}
