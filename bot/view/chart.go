package view

import (
	"fmt"
	"strings"

	"github.com/slack-go/slack"

	"alsbot/bot/phrase"
	"alsbot/internal/model"
)

const (
	maxChartTitle = 50
	chartCost     = 600 // A chart counts as this many code points.
)

// chart appends a chart. It leaves out a chart that breaks a limit, because Slack would refuse the whole message.
func (c *card) chart(data model.Chart) {
	points := make([]slack.DataVisualizationDataPoint, len(data.Values))
	for i, v := range data.Values {
		points[i] = slack.NewDataVisualizationDataPoint(data.Labels[i], v)
	}

	axes := slack.NewDataVisualizationAxisConfig(data.Labels...).WithYLabel(data.Unit)
	chart := slack.NewDataVisualizationBarChart(axes, slack.NewDataVisualizationDataSeries(data.Unit, points...))
	block := slack.NewDataVisualizationBlock(phrase.Shorten(data.Title, maxChartTitle), chart)
	if c.remaining >= chartCost && block.Validate() == nil {
		c.remaining -= chartCost
		c.add(block)
	}
}

// chartText returns a chart as text: each label with its value.
func chartText(b *slack.DataVisualizationBlock) string {
	var out strings.Builder
	out.WriteString(b.Title)
	if chart, ok := b.Chart.(*slack.DataVisualizationBarChart); ok {
		for _, p := range chart.Series[0].Data {
			fmt.Fprintf(&out, "\n%s  %.0f %s", p.Label, p.Value, chart.AxisConfig.YLabel)
		}
	}
	return out.String()
}
