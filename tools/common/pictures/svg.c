/*
 * See tools/picture.h: SVG. Thread: any; pure.
 *
 * This file and layout.c compute the layout, so that no web page needs Graphviz. A few hundred
 * lines of code are enough, because machines are small and have few cycles.
 */
#include <stdio.h>

#include "common/assert.h"
#include "layout.h"
#include "machine/outline.h"
#include "tools/picture.h"

/* Sizes in pixels. */
enum {
    NAME_PX = 9,   /* Width of a character of a state's name. */
    LABEL_PX = 7,  /* Width of a character of a label. */
    LINE_PX = 15,  /* Height of a line of a label. */
    BOX_PX = 48,   /* Height of a state's box if no event loops back to the state. */
    PAD_PX = 16,   /* Space around the picture, and left and right of a name. */
    COUNT_PX = 64, /* Minimum width of a box: room for the number of its orders. */
};
/* Maximum number of items (layout.h) in a picture with arrows. A larger picture would be unreadable
 * and slow to lay out, so it shows only the states. */
enum { ITEMS_MAX = 2000 };

/* An arrow from one state to another, labelled with all events that lead there. */
struct arrow {
    uint16_t from, to;
    bool back;             /* Leads back to a layer (layout.h) with a lower number. */
    uint32_t lines;        /* The number of lines of the label. */
    uint32_t longest;      /* The number of characters in its longest line. */
    uint32_t first, count; /* Its range in `layout.items`, sorted by layer. */
    uint32_t label;        /* The item with the label. */
};

struct drawing {
    const struct machine *machine;
    bool down, conditions;
    uint32_t *ranks; /* The rank of each state. A state of rank n is in layer 2n. */
    struct arrow *arrows;
    uint32_t arrows_count;
    struct layout layout;
    struct buf *out;
};

/* -- Arrows ---------------------------------------------------------------------------------- */

/* A *way* is a transition by one event (machine/outline.h). This is its label, such as `expire
 * after 30m [tries < 5]`. The condition in brackets is omitted unless `drawing->conditions` is
 * set. */
struct way_text {
    char text[QO_NAME_MAX + sizeof(struct machine_times) + sizeof(struct machine_note)];
    uint32_t size;
};

static struct way_text
way_text(const struct drawing *drawing, uint32_t way)
{
    const struct machine *machine = drawing->machine;
    const struct machine_way shown = machine_way(machine, way);
    const struct machine_note note =
        drawing->conditions ? machine_way_note(machine, way) : (struct machine_note){0};
    const struct machine_times times = machine_way_times(machine, way);
    struct way_text text;
    int size =
        snprintf(text.text, sizeof text.text, "%.*s%s%s%s%s",
                 BYTES_FORMAT(machine_event_name(machine, shown.event)), shown.by_itself ? " " : "",
                 times.text, note.when[0] != '\0' ? " " : "", note.when);
    QO_ASSERT(size > 0 && (size_t)size < sizeof text.text);
    text.size = (uint32_t)size;
    return text;
}

static void
put_way_text(struct buf *out, const struct way_text *text)
{
    for (uint32_t i = 0; i < text->size; i++) {
        char c = text->text[i];
        if (c == '<' || c == '>' || c == '&') {
            buf_format(out, "&#%u;", (unsigned)c);
        } else {
            buf_put_u8(out, (uint8_t)c);
        }
    }
}

/* Returns whether an earlier way has the same label and leads to the same state. This happens if an
 * event has several entries in the definition that differ only in their conditions, and the picture
 * does not show conditions. */
static bool
repeats_earlier_way(const struct drawing *drawing, uint32_t way)
{
    struct machine_way shown = machine_way(drawing->machine, way);
    while (!drawing->conditions && way-- > 0) {
        struct machine_way before = machine_way(drawing->machine, way);
        if (before.from != shown.from) {
            break; /* Ways are sorted by `from`. */
        }
        if (before.to == shown.to && before.event == shown.event &&
            before.by_itself == shown.by_itself) {
            return true;
        }
    }
    return false;
}

static void
collect_arrows(struct drawing *drawing)
{
    const struct machine *machine = drawing->machine;
    uint32_t ways = machine_ways_count(machine);
    uint32_t first = 0; /* The first arrow out of the current state. */
    drawing->arrows = mem_zalloc((ways + 1) * sizeof *drawing->arrows);
    for (uint32_t i = 0; i < ways; i++) {
        struct machine_way way = machine_way(machine, i);
        if (way.from == way.to || repeats_earlier_way(drawing, i)) {
            continue; /* An event that does not change the state is listed in the state's box. */
        }
        if (first < drawing->arrows_count && drawing->arrows[first].from != way.from) {
            first = drawing->arrows_count;
        }
        uint32_t at = first;
        while (at < drawing->arrows_count && drawing->arrows[at].to != way.to) {
            at++;
        }
        struct arrow *arrow = &drawing->arrows[at];
        drawing->arrows_count += at == drawing->arrows_count ? 1 : 0;
        arrow->from = way.from;
        arrow->to = way.to;
        arrow->lines++;
        uint32_t size = way_text(drawing, i).size;
        arrow->longest = size > arrow->longest ? size : arrow->longest;
    }
}

/* The depth-first search of mark_back_arrows(). */
struct search {
    enum { NEW, ON_PATH, DONE } marks[QO_STATES_MAX];
    uint32_t next[QO_STATES_MAX]; /* For each state, the next arrow to examine. */
    uint16_t path[QO_STATES_MAX];
};

static void
search_from(struct drawing *drawing, struct search *search, uint16_t start)
{
    uint32_t depth = 1;
    search->path[0] = start;
    search->marks[start] = ON_PATH;
    while (depth > 0) {
        uint16_t state = search->path[depth - 1];
        if (search->next[state] == drawing->arrows_count) {
            search->marks[state] = DONE;
            depth--;
            continue;
        }
        struct arrow *arrow = &drawing->arrows[search->next[state]++];
        if (arrow->from != state) {
            continue;
        }
        arrow->back = search->marks[arrow->to] == ON_PATH;
        if (search->marks[arrow->to] == NEW) {
            search->marks[arrow->to] = ON_PATH;
            search->path[depth++] = arrow->to;
        }
    }
}

/* Sets `back` of the arrows that close a cycle, so that the other arrows form no cycle. */
static void
mark_back_arrows(struct drawing *drawing)
{
    struct search *search = mem_zalloc(sizeof *search);
    search_from(drawing, search, machine_initial(drawing->machine));
    /* The `create` rules of a definition may start orders in states that cannot be reached from the
     * initial state. */
    for (uint16_t state = 0; state < machine_state_count(drawing->machine); state++) {
        if (search->marks[state] == NEW) {
            search_from(drawing, search, state);
        }
    }
    mem_free(search);
}

/* Gives each state a higher rank than all states that have an arrow to it. Ignores arrows with
 * `back` set. */
static void
rank_states(struct drawing *drawing)
{
    uint16_t states = machine_state_count(drawing->machine);
    drawing->ranks = mem_zalloc(states * sizeof *drawing->ranks);
    bool changed = true;
    for (uint16_t round = 0; changed && round <= states; round++) {
        changed = false;
        for (uint32_t i = 0; i < drawing->arrows_count; i++) {
            const struct arrow *arrow = &drawing->arrows[i];
            uint32_t least = drawing->ranks[arrow->from] + 1;
            if (!arrow->back && drawing->ranks[arrow->to] < least) {
                drawing->ranks[arrow->to] = least;
                changed = true;
            }
        }
    }
    QO_POST(!changed); /* There is no cycle without a back arrow. */
}

/* -- Items ----------------------------------------------------------------------------------- */

/* Returns the number of events that lead from the state back to itself. Raises `*longest` to the
 * length of their longest label, in characters. */
static uint32_t
count_staying_events(const struct machine *machine, uint16_t state, uint32_t *longest)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < machine_ways_count(machine); i++) {
        struct machine_way way = machine_way(machine, i);
        if (way.from == state && way.to == state) {
            uint32_t size = (uint32_t)machine_event_name(machine, way.event).size + 3;
            *longest = size > *longest ? size : *longest;
            count++;
        }
    }
    return count;
}

static struct layout_item
item_of(const struct drawing *drawing, uint32_t layer, double width, double height)
{
    return (struct layout_item){.layer = layer,
                                .size_along = drawing->down ? height : width,
                                .size_across = drawing->down ? width : height};
}

static void
add_boxes(struct drawing *drawing)
{
    struct layout *layout = &drawing->layout;
    for (uint16_t i = 0; i < machine_state_count(drawing->machine); i++) {
        uint32_t longest = 0;
        uint32_t stays = count_staying_events(drawing->machine, i, &longest);
        double name = (double)machine_state_name(drawing->machine, i).size * NAME_PX;
        double inside = (double)longest * LABEL_PX;
        double widest = name > inside ? name : inside;
        double width = (widest > COUNT_PX ? widest : COUNT_PX) + 2 * PAD_PX;
        layout->items[layout->items_count++] =
            item_of(drawing, 2 * drawing->ranks[i], width,
                    BOX_PX + (double)stays * LINE_PX + (stays > 0 ? 6 : 0));
    }
}

static void
add_link(struct layout *layout, uint32_t from, uint32_t to, double weight)
{
    layout->links[layout->links_count++] = (struct layout_link){from, to, weight};
}

/* Gives the arrow an item in each layer between its two states. The item next to the state `from`
 * is the label. */
static void
add_arrow(struct drawing *drawing, struct arrow *arrow)
{
    struct layout *layout = &drawing->layout;
    uint32_t low = 2 * drawing->ranks[arrow->back ? arrow->to : arrow->from];
    uint32_t high = 2 * drawing->ranks[arrow->back ? arrow->from : arrow->to];
    QO_PRE(low < high);
    uint32_t label_layer = arrow->back ? high - 1 : low + 1;
    uint32_t before = arrow->back ? arrow->to : arrow->from;
    arrow->first = layout->items_count;
    for (uint32_t layer = low + 1; layer < high; layer++) {
        bool is_label = layer == label_layer;
        uint32_t item = layout->items_count++;
        /* Includes room for the curves at both ends of the label. */
        double width = is_label ? (double)arrow->longest * LABEL_PX + (drawing->down ? 8 : 56) : 0;
        double height = is_label ? (double)arrow->lines * LINE_PX + (drawing->down ? 44 : 2) : 0;
        layout->items[item] = item_of(drawing, layer, width, height);
        arrow->label = is_label ? item : arrow->label;
        add_link(layout, before, item, layer == low + 1 ? 1 : 8);
        before = item;
    }
    arrow->count = layout->items_count - arrow->first;
    add_link(layout, before, arrow->back ? arrow->from : arrow->to, 1);
}

static void
add_items(struct drawing *drawing)
{
    struct layout *layout = &drawing->layout;
    uint32_t states = machine_state_count(drawing->machine);
    uint32_t count = states;
    uint32_t highest = 0;
    for (uint32_t i = 0; i < states; i++) {
        highest = drawing->ranks[i] > highest ? drawing->ranks[i] : highest;
    }
    for (uint32_t i = 0; i < drawing->arrows_count; i++) {
        const struct arrow *arrow = &drawing->arrows[i];
        uint32_t from = drawing->ranks[arrow->from];
        uint32_t to = drawing->ranks[arrow->to];
        count += 2 * (from < to ? to - from : from - to);
    }
    if (count > ITEMS_MAX) {
        drawing->arrows_count = 0;
    }
    layout->items = mem_zalloc(count * sizeof *layout->items);
    layout->links = mem_zalloc(2 * (size_t)count * sizeof *layout->links);
    layout->layers_count = 2 * highest + 1;
    layout->gap = 14;
    add_boxes(drawing);
    for (uint32_t i = 0; i < drawing->arrows_count; i++) {
        add_arrow(drawing, &drawing->arrows[i]);
    }
}

/* -- Drawing --------------------------------------------------------------------------------- */

struct point {
    double x, y;
};

static struct point
point_at(const struct drawing *drawing, double along, double across)
{
    return drawing->down ? (struct point){across + PAD_PX, along + PAD_PX}
                         : (struct point){along + PAD_PX, across + PAD_PX};
}

/* Returns the position at which an arrow meets the side of a box. `towards` is the `across`
 * coordinate of the arrow's nearest item. The position is shifted from the middle of the side in
 * that direction. */
static double
port_of(const struct layout_item *box, double towards)
{
    double most = box->size_across * 0.3;
    double offset = (towards - box->across) * 0.3;
    return box->across + (offset > most ? most : offset < -most ? -most : offset);
}

/* Appends a curve whose ends are both perpendicular to the layers. */
static void
put_curve(struct drawing *drawing, double from_along, double from_across, double to_along,
          double to_across)
{
    double middle = (from_along + to_along) / 2;
    struct point a = point_at(drawing, middle, from_across);
    struct point b = point_at(drawing, middle, to_across);
    struct point end = point_at(drawing, to_along, to_across);
    buf_format(drawing->out, "C%.1f %.1f %.1f %.1f %.1f %.1f", a.x, a.y, b.x, b.y, end.x, end.y);
}

static void
put_arrow(struct drawing *drawing, const struct arrow *arrow)
{
    const struct layout_item *items = drawing->layout.items;
    const struct layout_item *from = &items[arrow->from];
    const struct layout_item *to = &items[arrow->to];
    double side = arrow->back ? -1 : 1; /* 1: to higher layers; -1: to lower ones. */
    uint32_t first = arrow->back ? arrow->first + arrow->count - 1 : arrow->first;
    uint32_t last = arrow->back ? arrow->first : arrow->first + arrow->count - 1;
    double along = from->along + side * from->size_along / 2;
    double across = port_of(from, items[first].across);
    struct point begin = point_at(drawing, along, across);
    buf_format(drawing->out, "<path class=\"way\" d=\"M%.1f %.1f", begin.x, begin.y);
    for (uint32_t i = 0; i < arrow->count; i++) {
        uint32_t place = arrow->back ? first - i : first + i;
        const struct layout_item *item = &items[place];
        /* The line is straight next to boxes and through labels, and curved between them. */
        double half = item->layer % 2 == 0    ? item->size_along / 2
                      : place == arrow->label ? item->size_along / 2 - (drawing->down ? 22 : 26)
                                              : 0;
        put_curve(drawing, along, across, item->along - side * half, item->across);
        struct point end = point_at(drawing, item->along + side * half, item->across);
        buf_format(drawing->out, "L%.1f %.1f", end.x, end.y);
        along = item->along + side * half;
        across = item->across;
    }
    double head = 5; /* Length of the arrowhead, which is drawn after the end of the line. */
    put_curve(drawing, along, across, to->along - side * (to->size_along / 2 + head),
              port_of(to, items[last].across));
    buf_format(drawing->out, "\" marker-end=\"url(#head)\"/>\n");
}

static void
put_label(struct drawing *drawing, const struct arrow *arrow)
{
    const struct layout_item *item = &drawing->layout.items[arrow->label];
    struct point at = point_at(drawing, item->along, item->across);
    double y = at.y - (double)(arrow->lines - 1) * LINE_PX / 2;
    for (uint32_t i = 0; i < machine_ways_count(drawing->machine); i++) {
        struct machine_way way = machine_way(drawing->machine, i);
        if (way.from == arrow->from && way.to == arrow->to && !repeats_earlier_way(drawing, i)) {
            struct way_text text = way_text(drawing, i);
            buf_format(drawing->out, "<text class=\"event\" x=\"%.1f\" y=\"%.1f\">", at.x, y);
            put_way_text(drawing->out, &text);
            buf_format(drawing->out, "</text>\n");
            y += LINE_PX;
        }
    }
}

static void
put_box(struct drawing *drawing, uint16_t state)
{
    const struct machine *machine = drawing->machine;
    const struct layout_item *item = &drawing->layout.items[state];
    struct point at = point_at(drawing, item->along, item->across);
    struct bytes name = machine_state_name(machine, state);
    double width = drawing->down ? item->size_across : item->size_along;
    double height = drawing->down ? item->size_along : item->size_across;
    double top = at.y - height / 2;
    buf_format(drawing->out, "<g class=\"state%s%s\" data-state=\"%.*s\">\n",
               machine_state_final(machine, state) ? " final" : "",
               state == machine_initial(machine) ? " initial" : "", BYTES_FORMAT(name));
    buf_format(drawing->out,
               "<rect x=\"%.1f\" y=\"%.1f\" width=\"%.1f\" height=\"%.1f\" rx=\"10\"/>\n"
               "<text class=\"name\" x=\"%.1f\" y=\"%.1f\">%.*s</text>\n"
               "<text class=\"count\" x=\"%.1f\" y=\"%.1f\"></text>\n",
               at.x - width / 2, top, width, height, at.x, top + BOX_PX / 2.0, BYTES_FORMAT(name),
               at.x, top + BOX_PX / 2.0 + 10);
    double y = top + BOX_PX + 4;
    for (uint32_t i = 0; i < machine_ways_count(machine); i++) {
        struct machine_way way = machine_way(machine, i);
        if (way.from == state && way.to == state) {
            buf_format(drawing->out,
                       "<text class=\"event\" x=\"%.1f\" y=\"%.1f\">\u21bb %.*s</text>\n", at.x, y,
                       BYTES_FORMAT(machine_event_name(machine, way.event)));
            y += LINE_PX;
        }
    }
    buf_format(drawing->out, "</g>\n");
}

static void
put_start(struct drawing *drawing)
{
    const struct layout *layout = &drawing->layout;
    struct point size = point_at(drawing, layout->size_along, layout->size_across);
    struct bytes name = machine_name(drawing->machine);
    buf_format(drawing->out,
               "<svg xmlns=\"http://www.w3.org/2000/svg\" role=\"img\" viewBox=\"0 0 %.0f %.0f\" "
               "width=\"%.0f\" height=\"%.0f\" aria-label=\"%.*s\">\n",
               size.x + PAD_PX, size.y + PAD_PX, size.x + PAD_PX, size.y + PAD_PX,
               BYTES_FORMAT(name));
    buf_format(drawing->out,
               "<style>\n"
               "svg{--line:#8a94a6;--text:#1c2430;--box:#fff;--edge:#c3cad6;--ground:#fff;"
               "background:var(--ground);font:600 13px system-ui,sans-serif}\n"
               "@media(prefers-color-scheme:dark){svg{--line:#75829a;--text:#e6eaf2;"
               "--box:#1f2733;--edge:#445064;--ground:#12171f}}\n");
    buf_format(drawing->out,
               "text{fill:var(--text);text-anchor:middle;dominant-baseline:central}\n"
               ".way{fill:none;stroke:var(--line);stroke-width:1.4}.head{fill:var(--line)}\n"
               ".event{font-weight:400;font-size:11.5px;stroke:var(--ground);stroke-width:5px;"
               "paint-order:stroke}.state .event{stroke:none}\n"
               ".state rect{fill:var(--box);stroke:var(--edge);stroke-width:1.5}\n"
               ".final rect{stroke-width:3.5}\n</style>\n");
    buf_format(drawing->out, "<defs><marker id=\"head\" viewBox=\"0 0 8 8\" refX=\"3\" refY=\"4\" "
                             "markerWidth=\"7\" markerHeight=\"7\" orient=\"auto\">"
                             "<path class=\"head\" d=\"M0 0L8 4L0 8z\"/></marker></defs>\n");
}

void
picture_svg(const struct machine *machine, bool down, bool conditions, struct buf *out)
{
    struct drawing drawing = {
        .machine = machine, .down = down, .conditions = conditions, .out = out};
    collect_arrows(&drawing);
    mark_back_arrows(&drawing);
    rank_states(&drawing);
    add_items(&drawing);
    layout_solve(&drawing.layout);
    put_start(&drawing);
    for (uint32_t i = 0; i < drawing.arrows_count; i++) {
        put_arrow(&drawing, &drawing.arrows[i]);
    }
    for (uint32_t i = 0; i < drawing.arrows_count; i++) {
        put_label(&drawing, &drawing.arrows[i]);
    }
    for (uint16_t i = 0; i < machine_state_count(machine); i++) {
        put_box(&drawing, i);
    }
    buf_format(out, "</svg>\n");
    mem_free(drawing.layout.items);
    mem_free(drawing.layout.links);
    mem_free(drawing.arrows);
    mem_free(drawing.ranks);
}
