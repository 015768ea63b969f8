//go:build full

package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/chromedp/chromedp"
)

var update = flag.Bool("update", false, "write the pictures in docs anew")

// A picture is pictureWidth CSS pixels wide, and has pictureScale image pixels for each of them.
const pictureWidth, pictureScale = 760, 2

// copyMessage is a JavaScript function that returns the HTML of the newest message with all the given texts, or "".
// The page omits the sender of a message that follows another from the same sender, so the copy gets the sender back.
const copyMessage = `(texts) => {
	const message = [...document.querySelectorAll('#list article')].findLast((a) => texts.every((t) => a.innerText.includes(t)));
	if (!message) return '';
	const copy = message.cloneNode(true);
	let first = message;
	while (!first.querySelector('.content > header')) first = first.previousElementSibling;
	if (first !== message) {
		const header = first.querySelector('.content > header').cloneNode(true);
		header.querySelector('time').replaceWith(copy.querySelector('.gutter time'));
		copy.querySelector('.body').before(header);
		copy.querySelector('.gutter').replaceWith(first.querySelector('.gutter').cloneNode(true));
	}
	copy.className = 'message';
	copy.querySelectorAll('.tools, .edited').forEach((e) => e.remove());
	return copy.outerHTML;
}`

// showAlone is a JavaScript function that replaces the page with some pieces of HTML, and returns their height.
const showAlone = `(pieces) => {
	const frame = document.createElement('div');
	frame.innerHTML = pieces.join('');
	frame.style.cssText = 'border: 1px solid var(--line); align-self: start';
	for (const piece of frame.children) piece.style.cssText = 'padding: 16px 18px; border-bottom: 1px solid var(--line)';
	frame.lastChild.style.borderBottom = '0';
	for (const child of document.body.children) child.hidden = true;
	document.body.append(frame);
	document.body.style.display = 'block';
	return String(frame.offsetHeight);
}`

// read waits until a JavaScript expression gives a text that isn't empty, and returns that text.
func (f film) read(expression string) string {
	f.t.Helper()
	f.until("Boolean(window.lastRead = " + expression + ")")
	text, err := chromedp.Run(f.ctx, chromedp.Evaluate[string]("window.lastRead"))
	if err != nil {
		f.t.Fatal(err)
	}
	return text
}

// call returns the expression that calls a JavaScript function with a list of texts.
func call(function string, texts []string) string {
	raw, _ := json.Marshal(texts)
	return fmt.Sprintf("(%s)(%s)", function, raw)
}

// message waits for a message that contains all the texts, and returns its HTML. Later edits of the message don't change the copy.
func (f film) message(texts ...string) string {
	f.t.Helper()
	return f.read(call(copyMessage, texts))
}

// picture takes a picture of some pieces of HTML, one below the other, and writes it to docs with -update.
// The page can't be used afterwards, so a test takes its pictures last.
func (f film) picture(name string, pieces ...string) {
	f.t.Helper()
	f.do(chromedp.EmulateViewport(pictureWidth, 844, chromedp.EmulateScale(pictureScale)))
	f.until(fmt.Sprintf("innerWidth === %d", pictureWidth))
	height, err := strconv.ParseInt(f.read(call(showAlone, pieces)), 10, 64)
	if err != nil {
		f.t.Fatal(err)
	}
	f.do(chromedp.EmulateViewport(pictureWidth, height, chromedp.EmulateScale(pictureScale)))
	f.until(fmt.Sprintf("innerHeight === %d && document.fonts.status === 'loaded'", height))
	file, err := chromedp.Run(f.ctx, chromedp.CaptureScreenshot())
	if err != nil || len(file) < 1000 {
		f.t.Fatalf("%s: %d bytes, %v", name, len(file), err)
	}
	if !*update {
		return
	}
	if file, err = shrink(file); err == nil {
		err = os.WriteFile(filepath.Join("..", "..", "docs", "pictures", name+".png"), file, 0o644)
	}
	if err != nil {
		f.t.Fatalf("%s: %v", name, err)
	}
}

// shrink makes a PNG file smaller by reducing it to 256 colours.
func shrink(file []byte) ([]byte, error) {
	full, err := png.Decode(bytes.NewReader(file))
	if err != nil {
		return nil, err
	}
	small := image.NewPaletted(full.Bounds(), palette(full))
	draw.Draw(small, small.Rect, full, image.Point{}, draw.Src)
	var out bytes.Buffer
	err = (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(&out, small)
	return out.Bytes(), err
}

// palette returns the most frequent colours of an image. Similar colours count as one, which leaves room for those of the emoji.
func palette(m image.Image) (colours color.Palette) {
	counts := map[color.RGBA]int{}
	for y := range m.Bounds().Dy() {
		for x := range m.Bounds().Dx() {
			r, g, b, _ := m.At(x, y).RGBA()
			counts[color.RGBA{R: uint8(r >> 8), G: uint8(g >> 8), B: uint8(b >> 8), A: 255}]++
		}
	}
	taken := map[[3]uint8]bool{}
	for _, c := range slices.SortedFunc(maps.Keys(counts), func(a, b color.RGBA) int { return cmp.Compare(counts[b], counts[a]) }) {
		similar := [3]uint8{c.R / 12, c.G / 12, c.B / 12}
		if !taken[similar] && len(colours) < 256 {
			taken[similar], colours = true, append(colours, c)
		}
	}
	return colours
}
